import type { BaseIssue } from 'valibot';

const MAX_SHOWN = 40;

/** Why a schema rejects a value, in one line: `tag "port" must be ..., but is "http"`. */
export function complaint(kind: string, issue: BaseIssue<unknown>): string {
  const path = issue.path?.map((item) => String(item.key)).join('.');
  const what = path ? `${kind} ${JSON.stringify(path)}` : kind;
  if (issue.kind === 'schema' && issue.received === 'undefined') return `${what} is missing`;
  const value = issue.path?.at(-1)?.value ?? issue.input;
  const requirement = issue.message.startsWith('must ') ? issue.message : `must be ${issue.expected}`;
  return `${what} ${requirement}, but is ${shown(value)}`;
}

function shown(value: unknown): string {
  // JSON escapes control characters of ASCII, but nothing beyond it.
  const text = (JSON.stringify(value) ?? String(value)).replace(/[^ -~]/g, '?');
  return text.length > MAX_SHOWN ? `${text.slice(0, MAX_SHOWN)}...` : text;
}
