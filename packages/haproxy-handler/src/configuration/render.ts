import { createHash } from 'node:crypto';
import { compileTemplate, escapeHaproxy, type Template } from '@rollcall/templating';
import { BalancerError } from '../errors.ts';
import {
  type BackendsAndPorts,
  internalPortName,
  isInternalPort,
  isTlsPort,
  namedPortOf,
  portName,
  portOf,
} from '../haproxy/backends-and-ports.ts';
import { FINGERPRINT_VARIABLE } from '../haproxy/output.ts';
import type { NameHolders } from '../held-ports/name-holders.ts';
import type { PortHolders } from '../held-ports/port-holders.ts';
import { requireClientCertificateRules } from '../https/client-ca.ts';
import {
  BUFFERED_SOCKET,
  CERTIFICATE_LIST,
  HANDLER_SOCKET,
  HTTPS_HOSTS_FILE,
  LUA_FILE,
  NGINX_SOCKET,
  REQUESTS_SOCKET,
  ROUTES_FILE,
  SERVER_STATE_FILE,
} from '../paths.ts';
import { HTTPS_PORT, STATS_PORT, WEB_PORT } from '../ports.ts';
import { NATIVE_REMOVED_HEADERS, NATIVE_SET_HEADERS } from '../routes/native-settings.ts';
import { endpoint, isTcp, type Server, serviceOf, WEB } from '../server.ts';
import { bufferSizes, DEFAULT_MAX_HEADER_KB, DEFAULT_UPLOAD_WINDOW_KB } from './buffers.ts';
import { withPortHolders } from './held-binds.ts';
import { acceptsNamedPorts, withNamedPorts } from './named-binds.ts';
import { type ProxyValues, proxyValues } from './proxy-values.ts';
import { serverWords } from './server-words.ts';
import { builtInTemplate, type TemplateSource } from './templates.ts';

export interface ConfigurationValues {
  readonly servers: readonly Server[];
  /** The backends and ports that the services need, as `backendAndPortsOf` names them. Always includes `web`. */
  readonly sections: BackendsAndPorts;
  /** The TCP port of the runtime API, or null to disable it. */
  readonly adminPort: number | null;
  /** How long an old worker may keep its connections after a reload; 0 means no timeout. */
  readonly hardStopSeconds: number;
  /** Whether to listen on IPv6 as well. Default true. */
  readonly ipv6?: boolean;
  /** The addresses and networks of trusted proxies, such as `10.0.0.0/8`, or `cloudflare`. Default none. */
  readonly trustedProxies?: readonly string[];
  /** Whether the trusted proxies use the PROXY protocol. Default false. */
  readonly proxyProtocol?: boolean;
  /** Whether X-Forwarded-Host and -Port from trusted proxies are kept. Default true. */
  readonly trustForwardedHost?: boolean;
  /** The CA whose client certificate every public request needs. Default none. */
  readonly clientCaFile?: string;
  /** Whether sticky sessions are enabled. Default true. */
  readonly sticky?: boolean;
  /** The account thumbprint for responses to ACME challenges; see `Identity`. HTTPS is disabled without it. */
  readonly acmeThumbprint?: string;
  /** The UDP port on which clients reach HTTP/3. HTTP/3 is disabled without it. */
  readonly http3Port?: number;
  /** The max-age of the Strict-Transport-Security header. Default 0, which sends no header. */
  readonly hstsSeconds?: number;
  /** Whether each request is logged; `queries` includes the query string. Default `off`. */
  readonly accessLog?: 'on' | 'off' | 'queries';
  /** How long requests wait for a service's next node. Default 10. */
  readonly waitSeconds?: number;
  /** The size limit for a request's URL and headers, in KiB. Default 32. */
  readonly maxHeaderKb?: number;
  /** How much an HTTP/2 client can upload per round trip, in bytes. Default 16 MiB. */
  readonly uploadWindowBytes?: number;
  /** Whether a request is aborted when its client closes the connection, even if only for sending. Default true. */
  readonly abortOnClose?: boolean;
  /** The port for public HTTP. Default 80. */
  readonly webPort?: number;
  /** Whether the limit of open files leaves room for the pipes that splicing needs. Default true. */
  readonly splice?: boolean;
  /** The global `maxconn`. Default 0, which leaves it to HAProxy. */
  readonly maxConnections?: number;
}

/** The values that are constant while a balancer runs. */
export type ConfigurationSettings = Omit<ConfigurationValues, 'servers' | 'sections'>;

export interface Configuration {
  readonly template: TemplateSource;
  readonly text: string;
  /** A hash of everything except the servers: when it changes, HAProxy has to reload. */
  readonly fingerprint: string;
  /** The requested backends and ports that the template actually renders. */
  readonly backendsAndPorts: BackendsAndPorts;
  /** The ports that also accept the connections of a port holder. */
  readonly heldPorts: readonly number[];
  readonly hasGateway: boolean;
}

/**
 * The `servers` partial. The runtime API gets the same options, so a server behaves the same however it was
 * added.
 *
 * - `inter`, `fastinter`, `fall`, `rise`: a server is down after 2 to 4 s, and up after one success. `inter`
 *   is also the check's connect timeout, so a shorter one would take all servers down on a machine that
 *   stalls for half a second.
 * - `observe`: under load, failed connections take a server down sooner. It takes 10 in a row, to tolerate
 *   packet loss.
 * - `pool-purge-delay`: idle connections close long before the app's keep-alive timeout (5 s in Node.js), so
 *   no request uses one that the app is closing. Measured: 64 idle connections close within 1.2 s.
 * - `pool-conn-name`: a retried request gets a new connection if the template sets `txn.closed`. Servers do
 *   not inherit this option from `default-server` (3.0.11). For HTTP/2 the name includes the client's port,
 *   because a client that stops reading would block the others on a shared connection.
 */
const SERVERS = `{{#each servers}}
server {{name}} {{place}} check inter 1s fastinter 500ms downinter 500ms rise 1 fall 3 observe layer4 error-limit 10 on-error mark-down pool-purge-delay 200ms{{#if cookie}} pool-conn-name {{#if h2c}}src_port,concat(-,txn.closed){{else}}var(txn.closed){{/if}}{{/if}} weight {{weight}}{{#if cookie}} cookie {{name}}{{/if}}{{#if h2c}} proto h2{{/if}}{{#if https}} ssl verify none{{/if}}{{#if maint}} disabled{{/if}}
{{/each}}
`;

/** For the fingerprint, a comment replaces the servers. It also shows which backends the template has. */
const SERVERS_OR_MARK = `{{#if @root.omitServers}}
# servers of {{backend}}
{{else}}
${SERVERS}{{/if}}
`;

/** Each old worker uses about 8 MB, plus the memory for its connections. */
const OLD_PROCESSES_MAX = 50;

/** The values that a template can use; docs/guides/extend/haproxy-templates.md lists them. */
interface TemplateValues
  extends Required<
      Omit<ConfigurationValues, 'servers' | 'sections' | 'trustedProxies' | 'accessLog' | 'maxHeaderKb'>
    >,
    ReturnType<typeof bufferSizes>,
    ProxyValues,
    BackendValues {
  readonly services: readonly BackendValues[];
  readonly tcpPorts: readonly { readonly port: number }[];
  /** Ports for calls by name. */
  readonly internalPorts: readonly { readonly port: number }[];
  /** Ports on which TLS connections are routed by SNI. */
  readonly tlsPorts: readonly { readonly port: number; readonly isHttps: boolean }[];
  /** Whether `tlsPorts` includes the HTTPS port. */
  readonly passesTls: boolean;
  readonly accessLog: boolean;
  readonly accessLogQueries: boolean;
  readonly nativeSetHeaders: readonly { readonly name: string }[];
  readonly nativeRemovedHeaders: readonly { readonly name: string }[];
  readonly handlerSocket: string;
  readonly requestsSocket: string;
  readonly nginxSocket: string;
  readonly bufferedSocket: string;
  readonly routesFile: string;
  readonly luaFile: string;
  readonly https: boolean;
  readonly certificateList: string;
  readonly httpsHostsFile: string;
  readonly httpsPort: number;
  readonly statsPort: number;
  readonly serverStateFile: string;
  /** False for every custom template, unless it is an exact copy. */
  readonly isBuiltIn: boolean;
  /** Only for the partial `servers`. */
  readonly omitServers: boolean;
}

/** A service's backend. A template sees `web` at its top level, and each service in `{{#each services}}`. */
interface BackendValues {
  readonly service: string;
  readonly backend: string;
  readonly tcp: boolean;
  /** The name of the sticky cookie. It differs per service, because services can share a host. */
  readonly cookie: string;
  readonly servers: readonly ServerValues[];
}

interface ServerValues extends Omit<Server, 'mode' | 'backend' | 'protocol'> {
  readonly place: string;
  readonly maint: boolean;
  /** Whether the server has a sticky cookie value, which is true in every HTTP backend. */
  readonly cookie: boolean;
  /** These two specify the app's protocol. */
  readonly h2c: boolean;
  readonly https: boolean;
}

/**
 * Renders a configuration. Pure. Throws `TemplateError`, and `BalancerError` BACKEND_MISSING for a template without a
 * backend `web`, or CLIENT_CA_UNUSED.
 */
export function makeConfiguration(
  template: TemplateSource,
  values: ConfigurationValues,
  heldPorts: readonly number[] = [],
  nameHolders: NameHolders = new Map(),
  portHolders?: PortHolders,
): Configuration {
  const { file } = template;
  const names = [...values.sections].sort();
  const all = templateValues(template, values, names);
  const compiled = compile(template);
  const body = compiled.render(all);
  if (!/^(backend|listen)\s+web\b/m.test(body)) {
    throw new BalancerError(
      'BACKEND_MISSING',
      `The configuration generated from ${file} has no backend "web"`,
    );
  }
  if (values.clientCaFile) requireClientCertificateRules(body, file);
  const withoutServers = compiled.render({ ...all, omitServers: true });
  const placed = placesIn(withoutServers, names);
  const withSockets = (text: string) =>
    withNamedPorts(withPortHolders(text, heldPorts, portHolders), placed, nameHolders);
  const fingerprint = createHash('sha256').update(withSockets(withoutServers)).digest('hex').slice(0, 16);
  const head = `# Made from ${file.replace(/\p{Cc}/gu, '?')} and kept up to date. Manual changes are overwritten.

global
  # Identifies the configuration that a process runs. It does not depend on the servers.
  set-var ${FINGERPRINT_VARIABLE} str(${[fingerprint, ...placed].join('/')})
  # An old worker exits with its last connection, or after this many reloads.
  mworker-max-reloads ${OLD_PROCESSES_MAX}
`;
  // HAProxy rejects a file without a final newline, which some editors omit.
  const end = body.endsWith('\n') ? '' : '\n';
  const text = `${head}\n${withSockets(`${body}${end}`)}`;
  return {
    template,
    text,
    fingerprint,
    backendsAndPorts: new Set(placed),
    heldPorts,
    hasGateway: portHolders?.link !== undefined,
  };
}

/** The text of haproxy.cfg. Throws as `makeConfiguration` does. */
export function renderConfiguration(template: TemplateSource, values: ConfigurationValues): string {
  return makeConfiguration(template, values).text;
}

/**
 * Returns the options for `add server BACKEND/NAME`. They come from the server's line in the file and from
 * `default-server`, which HAProxy does not apply to dynamic servers. The new server stays in maintenance
 * until it is set to ready. Throws `TemplateError`.
 */
export function addArguments(
  server: Server,
  template: TemplateSource,
  settings: ConfigurationSettings,
): string {
  const servers = [{ ...server, mode: 'ready' as const }];
  const names = [...new Set([WEB, server.backend])].sort();
  const values = templateValues(template, { ...settings, servers, sections: new Set(names) }, names);
  const ownSection = `backend ${server.backend}\n${serverLines.render({ servers: servers.map(serverValues) })}`;
  // A template may give its servers other names.
  const words =
    serverWords(compile(template).render(values), server) ?? serverWords(ownSection, server) ?? [];
  return words.map((word) => word.replace(/[\\ ;]/g, '\\$&')).join(' ');
}

const serverLines = compileTemplate<{ servers: readonly ServerValues[] }>(SERVERS, {
  file: 'servers',
  escape: escapeHaproxy,
});

function templateValues(
  template: TemplateSource,
  {
    servers,
    sections: _,
    trustedProxies = [],
    acmeThumbprint = '',
    http3Port = 0,
    hstsSeconds = 0,
    accessLog = 'off',
    waitSeconds = 10,
    maxHeaderKb = DEFAULT_MAX_HEADER_KB,
    ...rest
  }: ConfigurationValues,
  names: readonly string[],
): TemplateValues {
  const backends = new Map(
    names
      .filter((name) => portOf(name) === undefined && !namedPortOf(name))
      .map((name): [string, Server[]] => [name, []]),
  );
  for (const server of servers) backends.get(server.backend)?.push(server);
  const https = acmeThumbprint !== '';
  const ports = (isKind: (name: string) => boolean) =>
    names.filter(isKind).flatMap((name) => portOf(name) ?? []);
  const tlsPorts = ports(isTlsPort).map((port) => ({ port, isHttps: https && port === HTTPS_PORT }));
  return {
    ipv6: true,
    proxyProtocol: false,
    trustForwardedHost: true,
    clientCaFile: '',
    sticky: true,
    splice: true,
    maxConnections: 0,
    abortOnClose: true,
    uploadWindowBytes: DEFAULT_UPLOAD_WINDOW_KB * 1024,
    webPort: WEB_PORT,
    ...rest,
    ...backendValues(WEB, backends.get(WEB) ?? []),
    ...proxyValues(trustedProxies),
    services: [...backends].map(([name, group]) => backendValues(name, group)),
    tcpPorts: ports((name) => !isTlsPort(name) && !isInternalPort(name)).map((port) => ({ port })),
    // An unused internal port may still be listed when a route takes the same port.
    internalPorts: ports(isInternalPort)
      .filter((port) => !names.includes(portName(port)) && !names.includes(portName(port, 'tls')))
      .map((port) => ({ port })),
    tlsPorts,
    passesTls: tlsPorts.some(({ isHttps }) => isHttps),
    routesFile: ROUTES_FILE,
    luaFile: LUA_FILE,
    https,
    acmeThumbprint,
    http3Port,
    hstsSeconds,
    waitSeconds,
    ...bufferSizes(maxHeaderKb),
    accessLog: accessLog !== 'off',
    accessLogQueries: accessLog === 'queries',
    nativeSetHeaders: NATIVE_SET_HEADERS.map((name) => ({ name })),
    nativeRemovedHeaders: NATIVE_REMOVED_HEADERS.map((name) => ({ name })),
    handlerSocket: HANDLER_SOCKET,
    requestsSocket: REQUESTS_SOCKET,
    nginxSocket: NGINX_SOCKET,
    bufferedSocket: BUFFERED_SOCKET,
    certificateList: CERTIFICATE_LIST,
    httpsHostsFile: HTTPS_HOSTS_FILE,
    httpsPort: HTTPS_PORT,
    statsPort: STATS_PORT,
    serverStateFile: SERVER_STATE_FILE,
    isBuiltIn: template.text === builtInTemplate.text,
    omitServers: false,
  };
}

function backendValues(backend: string, servers: readonly Server[]): BackendValues {
  return {
    service: serviceOf(backend),
    backend,
    tcp: isTcp(backend),
    cookie: backend === WEB ? 'ROLLCALL' : `ROLLCALL_${serviceOf(backend)}`,
    servers: servers.map(serverValues),
  };
}

function serverValues({ name, backend, address, port, weight, mode, protocol }: Server): ServerValues {
  return {
    name,
    address,
    port,
    weight,
    place: endpoint({ address, port }),
    maint: mode === 'maint',
    cookie: !isTcp(backend),
    h2c: protocol === 'h2c',
    https: protocol === 'https',
  };
}

type CompiledTemplate = TemplateSource & Template<TemplateValues>;

/**
 * Compiling is much slower than rendering, which happens every few seconds. Two templates are cached, because
 * a rejected one is rendered alongside the one in use.
 */
let lastCompiled: readonly CompiledTemplate[] = [];

function compile({ file, text }: TemplateSource): CompiledTemplate {
  const known = lastCompiled.find((each) => each.file === file && each.text === text);
  if (known) return known;
  const options = { file, escape: escapeHaproxy, partials: { servers: SERVERS_OR_MARK } };
  const compiled = { file, text, ...compileTemplate<TemplateValues>(text, options) };
  lastCompiled = [compiled, ...lastCompiled].slice(0, 2);
  return compiled;
}

/** Returns the names that were rendered: ports with a frontend, backends with their servers, and always `web`. */
function placesIn(body: string, names: readonly string[]): string[] {
  const found = new Set([WEB]);
  let section = '';
  for (const line of body.split('\n')) {
    const [, kind = '', name = ''] = /^(\w+)(?:\s+(\S+))?/.exec(line) ?? [];
    if (kind !== '') section = kind === 'backend' || kind === 'listen' ? name : '';
    const [, by, port] = /^(?:frontend|listen)\s+(tcp|tls)-(\d+)\b/.exec(line) ?? [];
    if (by !== undefined) found.add(portName(Number(port), by as 'tcp' | 'tls'));
    const internal = /^\s*bind .* name internal-(\d+)\b/.exec(line)?.[1];
    if (internal !== undefined) found.add(internalPortName(Number(internal)));
    const backend = /^\s*# servers of (\S+)$/.exec(line)?.[1];
    if (backend && backend === section) found.add(backend);
  }
  const hasNames = acceptsNamedPorts(body);
  return names.filter((name) => found.has(name) || (hasNames && namedPortOf(name)));
}

/** Example values for a template: `web`, another HTTP service, and a TCP service. */
export const exampleValues: ConfigurationValues = {
  servers: [
    { name: 's1', backend: WEB, address: '172.18.0.3', port: 3000, weight: 100, mode: 'ready' },
    { name: 's2', backend: WEB, address: '172.18.0.4', port: 3000, weight: 100, mode: 'maint' },
    { name: 'shop1', backend: 'shop', address: '172.18.0.5', port: 3000, weight: 100, mode: 'ready' },
    { name: 'db1', backend: 'tcp:db', address: '172.18.0.6', port: 5432, weight: 100, mode: 'ready' },
  ],
  sections: new Set([WEB, 'shop', 'tcp:db', portName(5432)]),
  adminPort: null,
  hardStopSeconds: 0,
};
