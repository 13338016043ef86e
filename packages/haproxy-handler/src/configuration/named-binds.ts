/** Adds the sockets of name holders to a rendered configuration. See take-sockets.c in the runtime image. */
import { namedPortOf } from '../haproxy/backends-and-ports.ts';
import { takeComment } from '../held-ports/holder-directory.ts';
import type { NameHolders } from '../held-ports/name-holders.ts';

const NAMES_FRONTEND = /^frontend\s+rollcall:names(?:\s|$)/m;
const INTERNAL_BIND = /^[ \t]*bind .* name internal-80\b/m;

export function acceptsNamedPorts(configuration: string): boolean {
  return NAMES_FRONTEND.test(configuration) || INTERNAL_BIND.test(configuration);
}

/**
 * A template without the frontend `rollcall:names` gets the calls where they would arrive at the balancer's own address.
 *
 * @param sections the backends and ports, sorted
 */
export function withNamedPorts(
  configuration: string,
  sections: readonly string[],
  holders: NameHolders,
): string {
  if (holders.size === 0) return configuration;
  const lines = configuration.split('\n');
  const lineOf = (pattern: RegExp) => {
    const index = lines.findIndex((line) => pattern.test(line));
    return index < 0 ? undefined : index;
  };
  const frontend = lineOf(NAMES_FRONTEND);
  for (const [index, { service, port }] of sections.flatMap((name) => namedPortOf(name) ?? []).entries()) {
    const holder = holders.get(service);
    const at =
      frontend ??
      lineOf(new RegExp(`^(?:frontend|listen)\\s+(?:tcp|tls)-${port}\\b`)) ??
      lineOf(INTERNAL_BIND);
    if (!holder || at === undefined) continue;
    const binds = ['IPV4', 'IPV6'].flatMap((family) => {
      const variable = `NAMED_${index}_${family}`;
      return [`.if defined(${variable})`, `  bind "fd@\${${variable}}" name ${service}:${port}`, '.endif'];
    });
    lines[at] = [lines[at], takeComment(`NAMED_${index}`, holder, port), ...binds].join('\n');
  }
  return lines.join('\n');
}
