import type { RepositoryConfig } from './config.ts';
import { imageVariable } from './sources/database.ts';

const SECRET_NAME = /PASS|_PWD|SECRET|TOKEN|KEY|_SAS|_AUTH$/i;
/** A shorter value would match ordinary words, and so reveal itself. */
const MIN_LENGTH = 4;

/** Makes another program's output safe to print: it removes secrets and control characters. */
export function redact(text: string, repository?: RepositoryConfig): string {
  const variables = Object.entries({ ...process.env, ...repository?.environment });
  const secrets = variables
    .filter(([name]) => SECRET_NAME.test(name))
    .map(([name, value]) => (name.endsWith('_FILE') ? contentOf(name) : value));
  return [repository?.password, /:\/\/[^:/]*:(.+)@/.exec(repository?.location ?? '')?.[1], ...secrets]
    .flatMap((secret) => (secret && secret.length >= MIN_LENGTH ? secret : []))
    .sort((a, b) => b.length - a.length)
    .reduce((rest, secret) => rest.replaceAll(secret, '***'), text)
    .replace(/(:\/\/[^\s:/]*):[^\s/]+@/g, '$1:***@')
    .replace(/[^\P{Cc}\n]/gu, ' ');
}

function contentOf(name: string): string | undefined {
  try {
    return imageVariable(name.replace(/_FILE$/, ''));
  } catch {
    return undefined;
  }
}
