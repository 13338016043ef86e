import type { NodeResponses, ResponseCount } from '@rollcall/haproxy-handler';
import type { UrlEvidence } from './evidence.ts';
import type { Fault, FaultKind } from './verdict.ts';

const EXAMPLES_MAX = 5;

const ACTIONS: Readonly<Record<FaultKind, string>> = {
  errors: 'responded with 5xx',
  rejected: 'responded with 4xx',
  truncated: 'sent a truncated response',
  unfinished: 'sent no response within 15 s',
};

export function faultMessage(service: string | undefined, fault: Fault): string {
  const text = ({ responses, errors }: ResponseCount) => `${errors} of ${responses} requests`;
  return `the new nodes of ${service} ${ACTIONS[fault.kind]} to ${text(fault.new)}, the old ones to ${text(fault.old)}`;
}

/** @param counts of the new nodes, whose own examples are used if a balancer does not count by URL */
export function faultDetails({ kind, urls }: Fault, counts: readonly NodeResponses[]): string[] {
  const examples =
    urls.length > 0
      ? urls.map((each) => `${each.url}: ${outcome(kind, each)}`)
      : [...new Set(counts.flatMap(({ failing }) => failing))];
  const lines = examples.slice(0, EXAMPLES_MAX).map((example) => `  ${example.replace(/\p{Cc}/gu, '?')}`);
  return ['Requests that failed:', ...lines];
}

function outcome(kind: FaultKind, { newStatuses }: UrlEvidence): string {
  if (kind === 'truncated') return 'truncated';
  if (kind === 'unfinished') return 'no response';
  const digit = kind === 'errors' ? '5' : '4';
  return newStatuses.map(String).find((status) => status.startsWith(digit)) ?? `${digit}xx`;
}
