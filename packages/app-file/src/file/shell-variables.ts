/** Compose prefers the shell's variables to those of an env file, so some have to be hidden from it. */
import type { Mapping } from './values.ts';

/** Compose, ssh and the builder need these themselves. */
const TOOL_VARIABLE =
  /^(PATH|HOME|PWD|USER|TMPDIR|SSH_AUTH_SOCK|DOCKER_(HOST|CONTEXT|CONFIG|CERT_PATH|TLS|TLS_VERIFY)|XDG_\w+|(HTTPS?|NO)_PROXY)$/i;

/**
 * The variables that Compose must not take from the shell, which may have another environment's. The env file lets
 * one through by referring to it.
 */
export function hiddenVariables(documents: readonly Mapping[], envFile: string): string[] {
  const text = JSON.stringify(documents);
  // `environment`, `build.args` and secrets also take a variable by its bare name.
  const bare = [...text.matchAll(/"([\w.-]+)"(?=:null|[,\]}])/g)].map(([, name = '']) => name);
  const [assigned, passed] = [new Set<string>(), new Set<string>()];
  for (const line of envFile.split(/\r?\n/)) {
    const [, name, value] = /^\s*(?:export\s+)?([\w.-]+)\s*(?:[=:](.*))?$/.exec(line) ?? [];
    if (name === undefined) continue;
    const references = value === undefined ? [name] : referencesIn(value.replace(/^\s*'.*|\s#.*/, ''));
    for (const each of references) passed.add(each);
    if (!references.includes(name)) assigned.add(name);
  }
  const used = [...referencesIn(text), ...bare].filter((name) => !passed.has(name));
  return [...new Set([...used, ...assigned])].filter((name) => !TOOL_VARIABLE.test(name));
}

export function referencesIn(text: string): string[] {
  return [...text.matchAll(/\$\$|\$\{?([a-z_]\w*)/gi)].flatMap(([, name]) => name ?? []);
}

export function unset(names: readonly string[]): Record<string, undefined> {
  return Object.fromEntries(names.map((name) => [name, undefined]));
}
