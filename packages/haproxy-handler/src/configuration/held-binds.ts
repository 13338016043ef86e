/** Adds the sockets of port holders to a rendered configuration, so that custom templates need not know about them. */
import { linkPrefix, linkVariable, withGatewayRules } from '../gateway/rules.ts';
import { takeComment } from '../held-ports/holder-directory.ts';
import type { PortHolders } from '../held-ports/port-holders.ts';
import { UnboundPorts } from './unbound-ports.ts';
import { type Environment, wordsOf } from './words.ts';

const LISTENER = /^\s*(bind|stats\s+socket)\s+(\S+)(.*)$/;
const SECTION = /^\s*(?:(frontend|listen)|peers|log-forward|global)(?:\s|$)/;
const SET_VARIABLE = /^\s*(?:pre)?setenv\s/;
/** A TCP address with a port or a range. Other prefixes, such as `quic4@` and `abns@`, do not match. */
const TCP_ADDRESS = /^(?:(?:ipv[46]|tcp[46]?)@)?([^@/]*):(\d+)(?:-(\d+))?$/;
const LOOPBACK = /^(?:127\..*|localhost|\[?::1\]?)$/;
/** These options must be unique, or only apply to a socket that HAProxy creates. */
const NOT_COPIED = /\s(?:(?:id|guid-prefix)\s+\S+|v6only|v4v6)(?=\s|$)/g;
/** A held socket's ID is this plus the port, far from the IDs that HAProxy and templates assign. */
const FIRST_IDS = { IPV4: 4_000_000, IPV6: 6_000_000 };

/** Has HAProxy take the sockets of these holders, and accept the held ports' clients from them. */
export function withPortHolders(
  configuration: string,
  ports: readonly number[],
  holders?: PortHolders,
): string {
  const { direct = [], link } = holders ?? {};
  const linked = link?.holders ?? [];
  const text = withHeldPorts(
    configuration,
    ports,
    process.env,
    linked.map(({ port }) => port),
  );
  return [
    ...direct.map((holder) => takeComment(`HELD_${holder.port}`, holder)),
    ...linked.map((holder) => takeComment(linkPrefix(holder.port), holder)),
    link ? withGatewayRules(text, link) : text,
  ].join('\n');
}

/**
 * Repeats the first `bind` line of each held port for the holder's sockets. A port without such a line rejects its
 * connections, which would otherwise wait forever.
 *
 * @param linked the ports that also have a socket of the link to a gateway
 */
export function withHeldPorts(
  configuration: string,
  ports: readonly number[],
  environment: Environment = process.env,
  linked: readonly number[] = [],
): string {
  if (ports.length === 0) return configuration;
  const unbound = new UnboundPorts(ports);
  const linkBind = (port: number, options = '') => (linked.includes(port) ? bindOfLink(port, options) : []);
  let variables = environment;
  let hasRules = false;
  const lines = configuration.split('\n').flatMap((line) => {
    const section = SECTION.exec(line);
    if (section) hasRules = section[1] !== undefined;
    if (SET_VARIABLE.test(line)) variables = withVariable(variables, line);
    unbound.followConditions(line);
    const [, keyword, word, options = ''] = LISTENER.exec(line.trimEnd()) ?? [];
    if (keyword === undefined || word === undefined) return [line];
    const [addresses = ''] = wordsOf(word, variables);
    const bound = unbound.take((port) => listensOn(addresses, port));
    const copied = options.replace(NOT_COPIED, '');
    const copy = (port: number) =>
      hasRules
        ? [...bindsAsPort(port, copied), ...linkBind(port, copied)]
        : perSocket(port, (address) => [`${keyword} ${address}${copied}`]);
    return [line, ...bound.flatMap(copy)];
  });
  return [
    ...lines,
    ...unbound.take(() => true).flatMap((port) => rejectingFrontend(port, linkBind(port))),
  ].join('\n');
}

function withVariable(variables: Environment, line: string): Environment {
  const [keyword, name = '', value] = wordsOf(line, variables);
  return keyword === 'setenv' ? { ...variables, [name]: value } : { [name]: value, ...variables };
}

/** A holder listens on another port, which rules such as `X-Forwarded-Port %[dst_port]` must not see. */
function bindsAsPort(port: number, options: string): string[] {
  return perSocket(port, (address, id) => [
    `bind ${address} id ${id}${options}`,
    `tcp-request connection set-dst-port int(${port}) if { so_id ${id} }`,
  ]);
}

function bindOfLink(port: number, options: string): string[] {
  const variable = linkVariable(port);
  return [`.if defined(${variable})`, `  bind "fd@\${${variable}}" accept-proxy${options}`, '.endif'];
}

/** `take-sockets` sets these variables, so the file is also valid for a `haproxy -c` without the sockets. */
function perSocket(port: number, linesFor: (address: string, id: number) => string[]): string[] {
  return Object.entries(FIRST_IDS).flatMap(([family, firstId]) => {
    const variable = `HELD_${port}_${family}`;
    const lines = linesFor(`"fd@\${${variable}}"`, firstId + port);
    return [`.if defined(${variable})`, ...lines.map((line) => `  ${line}`), '.endif'];
  });
}

/** HAProxy warns about a frontend without a `bind` line, so the whole section is conditional. */
function rejectingFrontend(port: number, linkBind: readonly string[]): string[] {
  return [
    `.if defined(HELD_${port}_IPV4) || defined(${linkVariable(port)})`,
    'defaults',
    '  timeout client 1s',
    `frontend rollcall:unused-${port}`,
    ...perSocket(port, (address) => [`bind ${address}`]),
    ...linkBind,
    '  tcp-request connection reject',
    '.endif',
    '',
  ];
}

function listensOn(addresses: string, port: number): boolean {
  return addresses.split(',').some((address) => {
    const [, host, first, last = first] = TCP_ADDRESS.exec(address) ?? [];
    return host !== undefined && !LOOPBACK.test(host) && Number(first) <= port && port <= Number(last);
  });
}
