import {
  type ConfigOf,
  HandlerError,
  integer,
  oneOf,
  parsed,
  type Variable,
  type Variables,
} from '@rollcall/handler';
import {
  APP_PROTOCOLS,
  type AppProtocol,
  type BackendTags,
  type Check,
  DEFAULT_ROUTE,
  detailsOf,
  encodeTags,
  isMembershipError,
  parseRoutes,
  type Route,
  routesProblem,
} from '@rollcall/membership';
import { BOOT_CHECK, type BootCheck, parseBootCheck } from './boot-check.ts';

/** With the longest values, 264 of the 512 bytes of tags are left for routes. */
const CHECK_LENGTH_MAX = 128;
/** Enough for a few thousand hosts. */
const ROUTES_BYTES_MAX = 65_536;
const SETTINGS_BYTES_MAX = 16_384;

export interface StatusRange {
  readonly least: number;
  readonly most: number;
}

/** The parsed value of ROLLCALL_PORT=none, for an app that serves no requests. */
export const NO_PORT = 0;

/** A backend's variables, in addition to those that all images share, with the defaults of its type. */
export function backendVariables(defaults: {
  readonly port: number;
  readonly check: string;
  readonly mayBeWorker?: boolean;
}) {
  const port = integer({
    name: 'ROLLCALL_PORT',
    about: "Port on which the app listens, on all of the container's addresses",
    fallback: defaults.port,
    min: 1,
    max: 65_535,
    // The app may read it, too.
    verbatim: true,
  });
  return {
    port: defaults.mayBeWorker ? orNone(port) : port,
    check: parsed<Check>({
      name: 'ROLLCALL_CHECK',
      about: 'Health check: a path that responds with 2xx or 3xx, or `tcp`',
      fallback: defaultCheck(defaults.check),
      allowed: `tcp, or a path that starts with / and has at most ${CHECK_LENGTH_MAX} letters, digits and /._~%?=&:@,;+-`,
      parse: parseCheck,
      plain: 'tcp|/[A-Za-z0-9/_-]{0,100}([.][a-z]{1,8})?',
    }),
    checkMethod: oneOf({
      name: 'ROLLCALL_CHECK_METHOD',
      about: 'HTTP method of the health check',
      fallback: 'GET',
      words: ['GET', 'HEAD', 'OPTIONS', 'POST'],
    }),
    checkHost: parsed<string | undefined>({
      name: 'ROLLCALL_CHECK_HOST',
      about: 'Host header of the health check, for an app that rejects unknown hosts',
      fallback: undefined,
      allowed: 'a host, such as shop.example.com',
      parse: (text) => (/^[A-Za-z0-9.-]+(:\d{1,5})?$/.test(text) ? text : undefined),
    }),
    checkStatus: parsed<StatusRange>({
      name: 'ROLLCALL_CHECK_STATUS',
      about: 'Status code that the health check expects',
      fallback: { least: 200, most: 399 },
      allowed: 'a status such as 204, or a range such as 200-399',
      parse: parseStatus,
    }),
    protocol: oneOf<'http' | AppProtocol>({
      name: 'ROLLCALL_APP_PROTOCOL',
      about:
        "The app's protocol: `h2c` is HTTP/2 without TLS, as used by gRPC, and `https` accepts any certificate",
      fallback: 'http',
      words: ['http', ...APP_PROTOCOLS],
    }),
    weight: integer({
      name: 'ROLLCALL_WEIGHT',
      about: "The node's share of its service's traffic, relative to the other nodes",
      fallback: 100,
      min: 1,
      max: 256,
    }),
    service: parsed<string>({
      name: 'ROLLCALL_SERVICE',
      about: 'Name of the service that the app belongs to',
      fallback: 'web',
      allowed: 'at most 32 letters, digits, ".", "_" and "-", starting with a letter or digit',
      parse: (text) => fitting('service', text),
      plain: '[A-Za-z0-9][A-Za-z0-9._-]{0,31}',
    }),
    // The CLI sets these three for every image, including those that contain an earlier runtime.
    otherPorts: parsed<readonly number[] | undefined>({
      name: 'X_ROLLCALL_PORTS',
      about: "The app's other TCP ports, on which other containers can call it by name",
      fallback: undefined,
      allowed: 'a comma-separated list of at most 16 ports',
      parse: (text) =>
        /^[\d,\s]+$/.test(text)
          ? fitting('otherPorts', [...new Set(text.split(',').map(Number))])
          : undefined,
    }),
    release: parsed<string | undefined>({
      name: 'X_ROLLCALL_RELEASE',
      about:
        "Identifies the app's version, so that balancers can find assets at the other one during a deploy",
      fallback: undefined,
      allowed: 'at most 64 letters, digits, ".", "_" and "-"',
      parse: (text) => fitting('release', text),
    }),
    bootCheck: parsed<BootCheck | undefined>({
      name: BOOT_CHECK,
      about: 'A request that must not get 502 or 503 before the node becomes ready in a deploy',
      fallback: undefined,
      allowed: 'an expiry time in ms since the epoch, a host and a path, separated by spaces',
      parse: parseBootCheck,
    }),
    routes: parsed<readonly Route[]>({
      name: 'ROLLCALL_ROUTE',
      about: 'Routes that lead to the service: hosts, paths or ports',
      fallback: [DEFAULT_ROUTE],
      allowed:
        'a comma-separated list of host, *.host, host/path and /path, or of tcp:PORT, tls:HOST:PORT and ' +
        'sni:HOST:PORT, of at most 64 KiB, counting 10 extra bytes per route',
      parse: parseFittingRoutes,
      why: routesProblem,
      plain:
        '/[A-Za-z0-9-]{0,60}|([a-z0-9][a-z0-9-]{0,30}[.]){0,3}[a-z0-9][a-z0-9-]{0,30}(/[A-Za-z0-9-]{0,60})?',
    }),
    settings: parsed<string | undefined>({
      name: 'ROLLCALL_SET',
      about: 'Service settings that the balancers apply, one NAME=VALUE per line',
      fallback: undefined,
      allowed: 'at most 16 KiB in total',
      parse: (text) => (Buffer.byteLength(text) <= SETTINGS_BYTES_MAX ? text : undefined),
    }),
  };
}

function orNone(port: Variable<number>): Variable<number> {
  return {
    ...port,
    allowed: `${port.allowed}, or none for an app that serves no requests`,
    parse: (text) => (text === 'none' ? NO_PORT : port.parse(text)),
  };
}

/** Marks variables as read by the node's services, too. */
export function readByServices(variables: Variables): Variables {
  const verbatim = Object.entries(variables).map(([key, each]) => [key, { ...each, verbatim: true }]);
  return Object.fromEntries(verbatim);
}

export type BackendVariables = ReturnType<typeof backendVariables>;
export type BackendConfig = ConfigOf<BackendVariables>;

function parseCheck(text: string): Check | undefined {
  if (text.length > CHECK_LENGTH_MAX) return undefined;
  return fitting('check', text.toLowerCase() === 'tcp' ? { by: 'tcp' } : { by: 'http', path: text });
}

function parseStatus(text: string): StatusRange | undefined {
  const [, least, most = least] = /^([1-5]\d\d)(?:\s*-\s*([1-5]\d\d))?$/.exec(text) ?? [];
  return Number(least) <= Number(most) ? { least: Number(least), most: Number(most) } : undefined;
}

function parseFittingRoutes(text: string): readonly Route[] | undefined {
  const routes = parseRoutes(text);
  const claims = routes?.map((route) => ({ route, since: LONGEST_TIME }));
  return Buffer.byteLength(detailsOf({ ...LONGEST, claims }) ?? '') <= ROUTES_BYTES_MAX ? routes : undefined;
}

function defaultCheck(text: string): Check {
  const check = parseCheck(text);
  if (check) return check;
  throw new HandlerError('BAD_ROLE', `the check ${JSON.stringify(text)} is neither a path nor "tcp"`);
}

/** No earlier timestamp has a longer encoding in the tags. */
const LONGEST_TIME = Date.UTC(2059);

/** The longest tags, without routes. */
const LONGEST: BackendTags = {
  role: 'backend',
  boot: '0123456789ab',
  service: 's'.repeat(32),
  port: 65_535,
  state: 'starting',
  weight: 256,
  check: { by: 'http', path: `/${'c'.repeat(CHECK_LENGTH_MAX - 1)}` },
};

/** Returns the value if it fits into the tags: @rollcall/membership has the rules. */
function fitting<Tag extends 'check' | 'service' | 'release' | 'otherPorts'>(
  tag: Tag,
  value: BackendTags[Tag],
): BackendTags[Tag] | undefined {
  try {
    encodeTags({ ...LONGEST, [tag]: value });
    return value;
  } catch (error) {
    if (isMembershipError(error)) return undefined;
    throw error;
  }
}
