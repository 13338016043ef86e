/** Adapts a rendered configuration to clients that arrive through the gateway, so that no template needs to know about it. */
import type { GatewayLink } from '../held-ports/port-holders.ts';
import { HTTPS_PORT } from '../ports.ts';
import { misdirectedRules } from './misdirected.ts';
import { withSessionRules } from './session-rules.ts';

export const linkPrefix = (port: number) => `LINK_${port}`;
/** `take-sockets` sets it to the descriptor of the link's socket. */
export const linkVariable = (port: number) => `${linkPrefix(port)}_UNIX`;

const SECTION_START = /^(?=[ \t]*(?:global|defaults|frontend|listen|backend)\s)/m;
const DEFAULTS = /^\s*defaults\s/;
/** The second address is for a port that also has `sni:` routes. */
const DECRYPTS = new RegExp(
  `^[ \\t]*bind\\s+\\S*(?:${linkVariable(HTTPS_PORT)}|abns@rollcall-tls-${HTTPS_PORT}\\b).*[ \\t]ssl\\s`,
  'm',
);
const ADVERTISES_HTTP3 = /^[ \t]*http-(?:after-)?response\s+(?:set|add)-header\s+alt-svc\s.*h3.*$/gim;
const BEFORE_HTTP_RULES = /^\s*(?:frontend|listen|tcp-request|monitor)\s/;

/** @param configuration already binds the link's sockets */
export function withGatewayRules(
  configuration: string,
  { holders, hosts, ownsHttpsPort }: GatewayLink,
): string {
  const sections = configuration.split(SECTION_START).map((section) => {
    const isLinked = holders.some(({ port }) => section.includes(`{${linkVariable(port)}}`));
    let text = isLinked || DEFAULTS.test(section) ? withSessionRules(section) : section;
    if (!DECRYPTS.test(section)) return text;
    if (!ownsHttpsPort) text = text.replace(ADVERTISES_HTTP3, '');
    if (!hosts) return text;
    // A link that was killed leaves its list of hosts behind.
    return withFirstHttpRules(text, [
      `.if defined(${linkVariable(HTTPS_PORT)})`,
      ...misdirectedRules(hosts.text),
      '.endif',
    ]);
  });
  // A new stamp causes a reload, which is how the gateway has TLS connections closed between two requests.
  return `# The gateway's hosts: ${hosts?.stamp ?? 'none'}\n${sections.join('')}`;
}

/** Inserts them outside of any `.if`, and after the rules that run earlier, because HAProxy warns about another order. */
function withFirstHttpRules(section: string, rules: readonly string[]): string {
  const lines = section.split('\n');
  const last = lines.findLastIndex((line) => BEFORE_HTTP_RULES.test(line));
  let depth = 0;
  const at = lines.findIndex((line, index) => {
    if (/^\s*\.if\s/.test(line)) depth += 1;
    if (/^\s*\.endif\b/.test(line)) depth -= 1;
    return index >= last && depth <= 0;
  });
  return lines.toSpliced(at + 1, 0, ...rules).join('\n');
}
