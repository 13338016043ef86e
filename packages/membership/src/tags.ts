import * as v from 'valibot';
import { complaint } from './complaint.ts';
import { DETAILS_BYTES_MAX, digestOf, formatDetails, routesBesideDetails } from './details.ts';
import { MembershipError } from './errors.ts';
import { DEFAULT_ROUTE, INTERNAL_ROUTE, isKnownBefore, type ServiceRoute } from './route.ts';
import { formatServiceRoutes, parseServiceRoutes } from './wire-routes.ts';

export type BackendState = 'starting' | 'ready' | 'draining';

/** How a balancer checks the app: an HTTP request for `path`, or a TCP connection. */
export type Check = { by: 'http'; path: string } | { by: 'tcp' };

/**
 * App protocols other than HTTP/1 and raw TCP: cleartext HTTP/2, as used by gRPC, and HTTPS without
 * certificate verification.
 */
export const APP_PROTOCOLS = ['h2c', 'https'] as const;
export type AppProtocol = (typeof APP_PROTOCOLS)[number];

/** The role of every node whose app takes requests. */
export const BACKEND = 'backend';

/** The tags of a node with an app. */
export interface BackendTags {
  role: typeof BACKEND;
  /** The instance ID: new at each start of the container. */
  boot: string;
  /** The service that the app belongs to. */
  service: string;
  /** Where the app listens, 1-65535. */
  port: number;
  /** The app's other TCP ports, for calls by name; 1 to 16 of them. */
  otherPorts?: readonly number[];
  state: BackendState;
  /** The node's share of its service's traffic, 1-256. */
  weight: number;
  check: Check;
  /** The service's routes, without duplicates. `routesOf` applies the default. */
  claims?: readonly ServiceRoute[];
  protocol?: AppProtocol;
  /** Identifies the version of the app. Nodes without one count as one release. */
  release?: string;
  /** The service's settings, one per line. The balancers interpret them. */
  settings?: string;
  /** None of the settings restricts access, so a balancer that ignores them may serve the routes. It is not sent. */
  isUnguarded?: true;
  /** The port of the node's `IdentityServer`; absent where it has none. */
  identityPort?: number;
  /**
   * The digest of the node's details (all routes and settings), present only in received tags. `Cluster`
   * fetches the details and merges them into its members.
   */
  details?: string;
}

/** The tags of a node with any other role: `balancer`, `member`, ... */
export interface PlainTags {
  role: string;
  /** The instance ID. */
  boot: string;
}

export type Tags = BackendTags | PlainTags;

export function isBackend(tags: Tags): tags is BackendTags {
  return tags.role === BACKEND;
}

/** The routes of a backend's service. A node that announces none has `/`, older than any other. */
export function routesOf({ claims }: Pick<BackendTags, 'claims'>): readonly ServiceRoute[] {
  return claims ?? [{ route: DEFAULT_ROUTE, since: 0 }];
}

/** Whether this is a valid role: at most 32 lower-case letters, digits and `-`, starting with a letter. */
export function isRole(text: string): boolean {
  return ROLE.test(text);
}

/** Serf's limit on the encoded size of a node's tags (memberlist's MetaMaxSize). */
const TAGS_LIMIT_BYTES = 512;

const VERSION = '1';

const word = (pattern: RegExp, what: string) => v.pipe(v.string(), v.regex(pattern, `must be ${what}`));
const decimal = (least: number, most: number) => {
  const message = `must be an integer from ${least} to ${most}`;
  return v.pipe(
    v.string(),
    v.regex(/^[1-9][0-9]{0,5}$/, message),
    v.transform(Number),
    v.maxValue(most, message),
  );
};

// Excludes characters that are special to HAProxy, a shell or a template: whitespace, quotes, braces, `#`,
// `$` and backslashes.
const checkPath = v.pipe(
  word(/^\/[A-Za-z0-9/._~%?=&:@,;+-]*$/, 'a path of letters, digits and /._~%?=&:@,;+-'),
  v.check((path) => !path.split(/[/?]/).includes('..'), 'must be a path without ..'),
);

const wireRoutes = v.pipe(
  v.string(),
  v.transform((text): readonly ServiceRoute[] | undefined => parseServiceRoutes(text)),
  v.check((routes) => routes !== undefined, 'must be a list of SINCE:ROUTE'),
  v.transform((routes) => routes ?? []),
);

const OTHER_PORTS_MAX = 16;
const wirePorts = v.pipe(
  v.string(),
  v.transform((text) => text.split(',')),
  v.array(decimal(1, 65_535)),
  v.maxLength(OTHER_PORTS_MAX, `must have at most ${OTHER_PORTS_MAX} ports`),
);

const wireVersion = v.literal(VERSION, `must be ${VERSION}, the version this node understands`);
const ROLE = /^[a-z][a-z0-9-]{0,31}$/;
const wireRole = word(ROLE, 'a lower-case word');
const wireBoot = word(/^[0-9a-z]{1,32}$/, 'lower-case letters and digits');

const WirePlain = v.object({ v: wireVersion, role: wireRole, boot: wireBoot });

/** The wire format of a backend's tags. The keys are short because of the 512-byte limit. */
const WireBackend = v.object({
  v: wireVersion,
  role: v.literal(BACKEND),
  boot: wireBoot,
  svc: word(/^[A-Za-z0-9][A-Za-z0-9._-]{0,31}$/, 'a service name: letters, digits and ._-'),
  port: decimal(1, 65_535),
  state: v.picklist(['starting', 'ready', 'draining'], 'must be starting, ready or draining'),
  w: decimal(1, 256),
  chk: v.union(
    [v.literal('tcp'), checkPath],
    (issue) => issue.issues?.[0]?.message ?? 'must be a path or tcp',
  ),
  rt: v.exactOptional(wireRoutes),
  id: v.exactOptional(decimal(1, 65_535)),
  app: v.exactOptional(v.picklist(APP_PROTOCOLS, `must be one of ${APP_PROTOCOLS.join(', ')}`)),
  rel: v.exactOptional(word(/^[A-Za-z0-9._-]{1,64}$/, 'at most 64 letters, digits and ._-')),
  ports: v.exactOptional(wirePorts),
  more: v.exactOptional(word(/^[0-9a-f]{16}$/, '16 hexadecimal digits')),
});

/**
 * Encodes tags for Serf: `v role boot`, plus `svc port state w chk rt id app rel ports more` for a backend. `id` is
 * omitted if the routes leave no room for it. Throws `TAGS_INVALID` if other nodes would reject the tags, and
 * `TAGS_TOO_LONG` if they exceed 512 bytes or the details exceed 256 KiB.
 */
export function encodeTags(tags: Tags): Record<string, string> {
  const raw = toWire(tags);
  const size = encodedSize(raw);
  if (size > TAGS_LIMIT_BYTES) {
    throw new MembershipError('TAGS_TOO_LONG', `The tags of role "${tags.role}" take ${size} bytes`);
  }
  const parsed = parseTags(raw);
  if ('refused' in parsed) throw new MembershipError('TAGS_INVALID', `Invalid tags: ${parsed.refused}`);
  return raw;
}

/**
 * Returns the details for `IdentityServer` to serve if the routes and settings do not fit in the tags or are
 * unknown to earlier versions. Returns undefined if the tags carry everything.
 */
export function detailsOf(tags: Tags): string | undefined {
  if (!('service' in tags)) return undefined;
  const { claims = [], settings } = tags;
  const isAllKnown = settings === undefined && claims.every(({ route }) => isKnownBefore(route));
  const { identityPort: _, ...least } = tags;
  if (isAllKnown && encodedSize(wireBackend(least, claims)) <= TAGS_LIMIT_BYTES) return undefined;
  return formatDetails({ ...tags, claims: explicitRoutes(tags) });
}

/** Details always name the default route, because the tags beside them may have a placeholder instead. */
function explicitRoutes({ claims }: BackendTags): readonly ServiceRoute[] {
  return claims?.length ? claims : routesOf({});
}

/** Checks the tags of another node. Never throws: `refused` explains what is wrong. */
export function parseTags(raw: Record<string, unknown>): { tags: Tags } | { refused: string } {
  if (Object.keys(raw).length === 0) return { refused: 'it has not announced its role yet' };
  if (raw['role'] !== BACKEND) {
    const plain = v.safeParse(WirePlain, raw);
    if (!plain.success) return { refused: complaint('tag', plain.issues[0]) };
    return { tags: { role: plain.output.role, boot: plain.output.boot } };
  }
  const backend = v.safeParse(WireBackend, raw);
  if (!backend.success) return { refused: complaint('tag', backend.issues[0]) };
  const { role, boot, svc, port, state, w, chk, rt, id, app, rel, ports, more } = backend.output;
  const check: Check = chk === 'tcp' ? { by: 'tcp' } : { by: 'http', path: chk };
  const optional = {
    ...(rt && { claims: rt }),
    ...(id !== undefined && { identityPort: id }),
    ...(app !== undefined && { protocol: app }),
    ...(rel !== undefined && { release: rel }),
    ...(ports && { otherPorts: ports }),
    ...(more !== undefined && { details: more }),
  };
  return { tags: { role, boot, service: svc, port, state, weight: w, check, ...optional } };
}

function toWire(tags: Tags): Record<string, string> {
  const { role, boot } = tags;
  if (!('service' in tags)) return { v: VERSION, role, boot };
  const details = detailsOf(tags);
  if (details === undefined) {
    const whole = wireBackend(tags, tags.claims);
    const { id: _, ...least } = whole;
    return encodedSize(whole) > TAGS_LIMIT_BYTES ? least : whole;
  }
  const size = Buffer.byteLength(details);
  if (size > DETAILS_BYTES_MAX) {
    const what = `The routes and settings of ${tags.service} take ${size} bytes, but the limit is ${DETAILS_BYTES_MAX}`;
    throw new MembershipError('TAGS_TOO_LONG', what);
  }
  const withRoutes = (claims: readonly ServiceRoute[]) => ({
    ...wireBackend(tags, claims),
    more: digestOf(details),
  });
  const fits = (some: readonly ServiceRoute[]) => encodedSize(withRoutes(some)) <= TAGS_LIMIT_BYTES;
  // Keep `@internal`, which makes older balancers reject the node. A request could match the placeholder
  // route.
  if (tags.claims?.some(({ route }) => route === INTERNAL_ROUTE)) return withRoutes(tags.claims);
  // A balancer that does not know settings would let everyone into a guarded service.
  const isHidden = tags.settings !== undefined && !tags.isUnguarded;
  return withRoutes(routesBesideDetails(isHidden ? [] : explicitRoutes(tags), fits));
}

function wireBackend(tags: BackendTags, claims: readonly ServiceRoute[] | undefined): Record<string, string> {
  return {
    v: VERSION,
    role: tags.role,
    boot: tags.boot,
    svc: tags.service,
    port: String(tags.port),
    state: tags.state,
    w: String(tags.weight),
    chk: tags.check.by === 'tcp' ? 'tcp' : tags.check.path,
    ...(claims && claims.length > 0 && { rt: formatServiceRoutes(claims) }),
    ...(tags.identityPort !== undefined && { id: String(tags.identityPort) }),
    ...(tags.protocol !== undefined && { app: tags.protocol }),
    ...(tags.release !== undefined && { rel: tags.release }),
    ...(tags.otherPorts && { ports: tags.otherPorts.join(',') }),
  };
}

/** Bytes of the tags as Serf encodes them: a magic byte, then a msgpack map of raw strings (no str8). */
function encodedSize(raw: Record<string, string>): number {
  const strings = Object.entries(raw).flat();
  const bytes = strings.map((text) => Buffer.byteLength(text)).map((size) => size + (size < 32 ? 1 : 3));
  return bytes.reduce((sum, size) => sum + size, 2);
}
