/*
 * Map entries from which HAProxy's own rules apply common settings, at a fraction of the cost of Lua. The rules only let a
 * request pass. Any request that they cannot clear goes to the Lua code, which decides and responds.
 *
 * Custom templates contain copies of these rules and would ignore a new kind of setting, so one needs a new key.
 */
import {
  CLOUDFLARE,
  CLUSTER_MEMBERS,
  expandNetworks,
  hexPrefixes,
  type ParsedSettings,
  type SettingName,
} from '@rollcall/service-settings';

/** A rule cannot take a header's name from a map, so the template has one rule for each of these. */
export const NATIVE_SET_HEADERS = [
  'access-control-allow-origin',
  'cache-control',
  'content-security-policy',
  'permissions-policy',
  'referrer-policy',
  'strict-transport-security',
  'x-content-type-options',
  'x-frame-options',
  'x-robots-tag',
];
export const NATIVE_REMOVED_HEADERS = ['server', 'x-powered-by'];

type Entry = [key: string, value: string];

/** Returns `BACKEND=NATIVE` and the prefixes of `allow-from`, or nothing if any setting needs Lua. */
export function nativeEntries(backend: string, { values, isClosed }: ParsedSettings): Entry[] {
  if (isClosed || values.size === 0) return [];
  const parameters = [...values].flatMap(([name, each]) => each.map((value) => parameterFor(name, value)));
  const byName = new Map(parameters.filter((parameter) => parameter !== undefined));
  // A header that is changed twice also needs Lua.
  if (byName.size < parameters.length) return [];
  const networks = expandNetworks(values.get('allow-from')?.[0]?.split(',') ?? []);
  const prefixes = networks.filter((network) => network !== CLUSTER_MEMBERS).flatMap(hexPrefixes);
  return [
    [
      `${backend}=NATIVE`,
      [...byName].map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join('&'),
    ],
    ...prefixes.map((prefix): Entry => [`ALLOW:${backend}:${prefix}`, 'on']),
  ];
}

function parameterFor(name: SettingName, value: string): Entry | undefined {
  switch (name) {
    case 'allow-from':
      return [name, value.split(',').includes(CLOUDFLARE) ? CLOUDFLARE : 'on'];
    case 'max-body':
    case 'timeout':
    case 'idle-timeout':
    case 'sticky':
    case 'retry-404':
      return [name, value];
    case 'response-header': {
      const [, sign, header = '', text = ''] = /^([=-])([^:]+):([ -~]*)$/.exec(value) ?? [];
      if (sign === '=' && NATIVE_SET_HEADERS.includes(header)) return [header, text];
      return sign === '-' && NATIVE_REMOVED_HEADERS.includes(header) ? [header, 'remove'] : undefined;
    }
    default:
      return undefined;
  }
}
