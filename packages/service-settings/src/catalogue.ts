import { duration, size, withUnit } from './values/amounts.ts';
import { CLOUDFLARE } from './values/cloudflare.ts';
import { headerChange, headerNames, withoutHeaderValue } from './values/headers.ts';
import { parseNetworks, withoutHostBits } from './values/networks.ts';
import { authEndpoint, hostHeader, pathPrefix, redirectHost } from './values/targets.ts';
import { user } from './values/users.ts';

/** The definition of a setting that a service can ask its balancers to apply. */
export interface SettingDefinition {
  readonly name: string;
  /** Earlier names, which keep working. */
  readonly aliases?: readonly string[];
  /** Valid values, for the reference page. */
  readonly examples: readonly string[];
  /** The setting's entry on the reference page, in Markdown. */
  readonly description: string;
  /** Describes valid values; it follows the words "must be". */
  readonly expected: string;
  /** Returns the normalized value that a balancer uses, or undefined if the text is invalid. */
  readonly parse: (text: string) => string | undefined;
  /** Returns a more specific reason than `expected` for invalid text; it follows the setting's name. */
  readonly diagnose?: (text: string) => string | undefined;
  /** Removes secrets from a value before it is shown. */
  readonly redact?: (text: string) => string;
  /** Describes the effect of a redacted value on a request. */
  readonly explain?: (text: string) => string;
  /** The status with which the balancer responds when the setting stops a request. */
  readonly status?: number;
  readonly isRepeatable?: true;
  readonly appliesToTcp?: true;
  /**
   * Requests must not be able to avoid a guard by spelling a path differently. If an `access` guard is invalid, the service
   * also rejects every request.
   */
  readonly guard?: 'access' | 'load';
}

/** The entry of `allow-from` that stands for the addresses of all cluster members. */
export const CLUSTER_MEMBERS = 'cluster';

function oneOf(...words: readonly string[]) {
  return {
    expected: `one of ${words.join(', ')}`,
    parse: (text: string) => words.find((word) => word === text.toLowerCase()),
  };
}

function parseAllowList(text: string): string | undefined {
  const entries = text.split(',').map((entry) => {
    const word = entry.trim().toLowerCase();
    if (word === CLUSTER_MEMBERS || word === CLOUDFLARE) return word;
    return parseNetworks(entry)?.map(withoutHostBits)[0];
  });
  return entries.includes(undefined) ? undefined : entries.join(',');
}

const definitions = [
  {
    name: 'allow-from',
    examples: ['10.0.0.0/8,::1', 'cluster', 'cloudflare'],
    description:
      'Only these addresses and ranges have access; `cluster` stands for all members, and `cloudflare` for whatever comes [through Cloudflare](../guides/traffic/cdn.md#accept-only-the-cdn). Other clients get 403, and their TCP connections are closed.',
    expected:
      'a comma-separated list of IP addresses, CIDR ranges such as 10.0.0.0/8, `cluster` or `cloudflare`',
    parse: parseAllowList,
    explain: (list) => `clients outside ${list} are rejected`,
    status: 403,
    appliesToTcp: true,
    guard: 'access',
  },
  {
    name: 'rate-limit',
    examples: ['20'],
    description:
      'Requests per second for each client, averaged over 10 s across all balancers. Excess requests get 429. An IPv6 /64 counts as one client.',
    expected: 'the number of requests per second for each client, from 1 to 10000',
    parse: (text) => (/^([1-9]\d{0,3}|10000)$/.test(text) ? text : undefined),
    explain: (limit) => `clients above ${limit} requests per second are rejected`,
    status: 429,
    guard: 'load',
  },
  {
    name: 'redirect-host',
    examples: ['www', 'bare', 'new.example.com'],
    description:
      'Redirects with 308 to the host with `www.`, to the host without it, or to another host. The target needs a route too.',
    ...redirectHost,
  },
  {
    name: 'redirect-slash',
    examples: ['add', 'remove'],
    description:
      'Redirects with 308 to add or remove a trailing slash. File names such as `/a.css` get none.',
    ...oneOf('add', 'remove'),
  },
  {
    name: 'basic-auth',
    examples: ['anna:$apr1$8sFt66rZ$eup.HOtZcQ/VrnApBM3rR/'],
    description: 'Requires HTTP basic authentication. Repeat it for each user.',
    ...user,
    redact: (text) => text.replace(/:.*/s, ''),
    explain: () => 'requests without a valid user name and password are rejected',
    status: 401,
    isRepeatable: true,
    guard: 'access',
  },
  {
    name: 'forward-auth',
    examples: ['login/verify'],
    description: 'Delegates the authorization of each request to another service.',
    ...authEndpoint,
    explain: (endpoint) => `${endpoint} decides whether the request is allowed`,
    guard: 'access',
  },
  {
    name: 'forward-auth-headers',
    examples: ['X-Forwarded-User,X-Team-*'],
    description:
      'The headers that are copied from the `forward-auth` response to the request. Default: `Remote-*,X-Auth-*,X-authentik-*`.',
    ...headerNames,
    guard: 'access',
  },
  {
    name: 'max-body',
    examples: ['500KB', '10MB'],
    description:
      'Larger request bodies get 413. A body of unknown length is streamed to the app and aborted at the limit. Default unit: MB.',
    ...size,
    explain: (limit) => `bodies larger than ${withUnit(limit, 'MB')} are rejected`,
    status: 413,
  },
  {
    name: 'path-prefix',
    examples: ['/api', '/api /v2'],
    description:
      'Strips or replaces a path prefix, and passes it to the app in `X-Forwarded-Prefix`. Paths with a `..` segment get 400.',
    ...pathPrefix,
  },
  {
    name: 'restore-prefix',
    examples: ['off'],
    description:
      "Whether `path-prefix` is reversed in the app's `Location` headers and cookie paths. Turn it off if the app redirects to, or shares cookies with, other paths of the site. Default: `on`.",
    ...oneOf('on', 'off'),
  },
  {
    name: 'host',
    examples: ['app.internal'],
    description: 'Replaces the `Host` header.',
    ...hostHeader,
    explain: (host) => `the Host header becomes ${host}`,
  },
  {
    name: 'request-header',
    examples: ['X-Team: shop', '+Via: edge', '-Cookie'],
    description: 'Sets, adds (`+`) or removes (`-`) a request header. Repeatable.',
    ...headerChange,
    redact: withoutHeaderValue,
    explain: (change) => `request header ${change}`,
    isRepeatable: true,
  },
  {
    name: 'response-header',
    aliases: ['answer-header'],
    examples: ['X-Frame-Options: DENY', '-Server'],
    description:
      'The same for response headers, including the responses that other settings send, such as 401 and 413.',
    ...headerChange,
    explain: (change) => `response header ${change}`,
    isRepeatable: true,
  },
  {
    name: 'timeout',
    examples: ['500ms', '30s'],
    description:
      'How long the app can take to start its response before the client gets 504. Default: `5m`. Default unit: s.',
    ...duration,
    explain: (time) => `the request times out if the response does not start within ${withUnit(time, 's')}`,
    status: 504,
  },
  {
    name: 'idle-timeout',
    examples: ['10m', '24h'],
    description:
      'How long a started response, event stream or WebSocket can be silent before it is closed. Default: `1h`. Default unit: s.',
    ...duration,
    explain: (time) => `a response that is silent for ${withUnit(time, 's')} is closed`,
  },
  {
    name: 'sticky',
    examples: ['off'],
    description: 'Whether a cookie keeps a client with a session on one node. Default: `on`.',
    ...oneOf('on', 'off'),
  },
  {
    name: 'balance',
    examples: ['least-connections', 'client', 'path'],
    description:
      'Picks the least busy of up to 16 nodes, or always the same node for a client address or path, and turns the sticky cookie off. Default: `round-robin`.',
    ...oneOf('round-robin', 'least-connections', 'client', 'path'),
    appliesToTcp: true,
  },
  {
    name: 'retry-404',
    examples: ['all', 'off'],
    description:
      'Which 404s are [retried at the other release](rollouts.md#assets-during-a-deploy) during a deploy. Default: `assets`.',
    ...oneOf('assets', 'all', 'off'),
  },
  {
    name: 'compression',
    examples: ['on'],
    description: 'Compresses text responses with gzip. Default: `off`.',
    ...oneOf('on', 'off'),
  },
  {
    name: 'buffering',
    examples: ['on'],
    description:
      'Buffers large requests and responses on disk, so that [slow clients](../guides/traffic/uploads-and-streams.md#slow-clients-and-buffering) do not occupy the app. Default: `off`.',
    ...oneOf('on', 'off'),
  },
] as const satisfies readonly SettingDefinition[];

export type SettingName = (typeof definitions)[number]['name'];

export type Setting = SettingDefinition & { readonly name: SettingName };

/** Every setting, in the order in which a balancer applies them to a request. */
export const CATALOGUE: readonly Setting[] = definitions;
