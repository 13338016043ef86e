/** `x-rollcall.mounts`, which specifies what each mounted path of the project is in production. */
import { posix } from 'node:path';
import { mountPath } from '@rollcall/deploy';
import * as v from 'valibot';
import { isMapping, scalar } from './values.ts';

const KINDS = ['config', 'data', 'data-file', 'development'] as const;
export type Kind = (typeof KINDS)[number];
/** A path means data at that place on the server. */
export type Decision = Kind | `/${string}`;

/** A colon would end the source in the engine's SOURCE:TARGET syntax. */
function serverPath(text: string): `/${string}` | undefined {
  return /^\/[^:]*$/.test(text.trim()) ? (mountPath(text.trim()) as `/${string}`) : undefined;
}

/** An empty value means none, so that it can depend on the same variable as `host`. */
export const serverDirectory = scalar('must be an absolute path on the server, such as /srv/shop', (text) =>
  text.trim() === '' ? '' : serverPath(text),
);

const decision = scalar<Decision>(
  `must be ${KINDS.join(', ')}, or the absolute path of data on the server`,
  (text) => KINDS.find((kind) => kind === text.trim().toLowerCase()) ?? serverPath(text),
);

export const mountDecisions = v.pipe(
  v.custom(isMapping, 'must be a mapping, such as { ./nginx.conf: config, ./pgdata: data }'),
  v.record(
    v.pipe(
      v.string(),
      v.check((key) => !key.startsWith('/'), 'must be relative: an absolute path is always on the server'),
      v.transform(sourceKey),
    ),
    v.lazy((value) => (isMapping(value) ? v.record(v.string(), decision) : decision)),
  ),
);

export type Decisions = v.InferOutput<typeof mountDecisions>;

/** The one spelling of a path: `.`, `./conf`, `../conf` or `~/conf`. */
export function sourceKey(path: string): string {
  const written = path
    .replaceAll('\\', '/')
    .replace(/^\$(PWD\b|\{PWD\})/, '.')
    .replace(/^\$(HOME\b|\{HOME\})/, '~');
  const normal = posix.normalize(written).replace(/\/$/, '');
  return /^(\.\.?|~)(\/|$)/.test(normal) ? normal : `./${normal}`;
}

export function decisionFor(decisions: Decisions, key: string, service: string): Decision | undefined {
  const value = decisions[key];
  return typeof value === 'object' ? new Map(Object.entries(value)).get(service) : value;
}

export function isData(decided: Decision | undefined): boolean {
  return decided !== undefined && decided !== 'config' && decided !== 'development';
}

/** The usual home directory of the user in an SSH address. */
export function serverHome(host: string): string | undefined {
  const [, user] = /^ssh:\/\/([\w.-]+)@/.exec(host) ?? [];
  return user && (user === 'root' ? '/root' : `/home/${user}`);
}
