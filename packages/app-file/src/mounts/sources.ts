/** Finds the mounts whose source is a path of this machine. */

import { homedir } from 'node:os';
import { isAbsolute, join, posix, relative, resolve, sep } from 'node:path';
import type { CopyEntry } from '@rollcall/deploy';
import { mountPath, msg, suggest, type Text, volumeSource } from '@rollcall/deploy';
import * as v from 'valibot';
import { clusterExtension, EXTENSION, extensionOf } from '../file/extension.ts';
import { decisionFor, sourceKey } from '../file/mount-keys.ts';
import type { Problem } from '../file/problems.ts';
import type { Project } from '../file/project.ts';
import { resolveReferences } from '../file/references.ts';
import { mappingAt } from '../file/values.ts';

export type MountProject = Pick<Project, 'directory' | 'files' | 'read'> &
  Partial<Pick<Project, 'substitutes'>>;

export interface Bind {
  readonly service: string;
  readonly target: string;
  readonly path: string;
  readonly isReadOnly: boolean;
  /** `create_host_path: false`. */
  readonly mustExist: boolean;
  /** The named volume whose `device` it is. */
  readonly volume: string | undefined;
}

export interface LocalMount extends Bind {
  /** Its name under `x-rollcall.mounts`. */
  readonly key: string;
}

export interface ConfigMount extends LocalMount {
  readonly entries: readonly CopyEntry[];
}

/** @param document the output of `docker compose config` */
export function bindsIn(document: unknown): Bind[] {
  const { services, volumes } = mappingAt(document);
  return Object.keys(mappingAt(services)).flatMap((service) =>
    [resolveReferences(service, mappingAt(services)).definition['volumes']].flat().flatMap((entry) => {
      const { type, source, target, read_only, bind } = mappingAt(entry);
      const { name, driver = 'local', driver_opts } = mappingAt(mappingAt(volumes)[String(source)]);
      const { o, device } = mappingAt(driver_opts);
      const isDevice = type === 'volume' && driver === 'local' && /(^|,)r?bind(,|$)/.test(String(o));
      const path = isDevice ? device : type === 'bind' && source;
      if (typeof path !== 'string') return [];
      return {
        service,
        path,
        target: mountPath(String(target)),
        isReadOnly: read_only === true,
        mustExist: mappingAt(bind)['create_host_path'] === false,
        volume: isDevice ? String(name ?? source) : undefined,
      };
    }),
  );
}

/** @throws CliError `COMPOSE_FAILED` */
export async function localMounts(document: unknown, project: MountProject): Promise<LocalMount[]> {
  const binds = bindsIn(document);
  if (binds.length === 0) return [];
  const unresolved = await project.read(['--no-path-resolution'], String(mappingAt(document)['name']));
  const sources = bindsIn(unresolved.document);
  const text = project.files.map((file) => file.text.replace(/(^|\s)#.*/g, '')).join('\n');
  return binds.flatMap((bind) => {
    const written = sources.find((each) => each.service === bind.service && each.target === bind.target);
    const path = localPath(bind.path, project.directory);
    const base = baseOf(written?.path ?? bind.path, text);
    if (!base) return [];
    const key = base === '~' ? `~/${relative(homedir(), path)}` : relative(project.directory, path);
    return { ...bind, path, key: sourceKey(key) };
  });
}

/**
 * Compose has filled in `${PWD}` and `${HOME}`, so those are recognized by their values.
 *
 * @param text that of the Compose files
 * @returns undefined for a path on the server
 */
function baseOf(source: string, text: string): '.' | '~' | undefined {
  if (source.startsWith('~')) return '~';
  if (!posix.isAbsolute(source)) return '.';
  if (text.split(/[\s"':,[\]]-?/).some((word) => word.startsWith(source))) return undefined;
  const { PWD = '/' } = process.env;
  const parents = [...text.matchAll(/\$\{?PWD\}?((?:\/\.\.)+)/g)].map(([, up = '']) => join(PWD, up));
  const isIn = (directory: string) => directory !== '/' && pathWithin(directory, source) !== undefined;
  const isInHome = /\$\{?HOME\b/.test(text) && isIn(homedir());
  if (isIn(PWD)) return '.';
  if (isInHome) return '~';
  return parents.some(isIn) ? '.' : undefined;
}

export function localPath(source: string, directory: string): string {
  return resolve(directory, source.replace(/^~(?=\/|$)/, homedir));
}

/** The way from a directory down to a path, with slashes; empty if they are equal, undefined if the path is outside. */
export function pathWithin(directory: string, path: string): string | undefined {
  const way = relative(directory, path).replaceAll(sep, '/');
  return /^\.\.(\/|$)/.test(way) || isAbsolute(way) ? undefined : way;
}

/** The paths of this machine that a server would mount as empty directories. */
export function serverMountProblems(document: unknown, mounts: readonly LocalMount[]): Problem[] {
  const parsed = v.safeParse(clusterExtension, extensionOf(document) ?? null);
  if (!parsed.success) return [];
  const { mounts: decisions = {}, directory, 'balancer-volume': balancerVolumes = [] } = parsed.output;
  const problems: Problem[] = [];
  const reject = (path: string[], reason: Text) => problems.push({ path, reason });
  const local = (source: string) => `mounts ${source}, which is on this machine and not on the server`;
  for (const source of balancerVolumes.flatMap((volume) => volumeSource(volume) ?? [])) {
    if (/^([.~]|\w:[\\/])/.test(source))
      reject(
        [EXTENSION, 'balancer-volume'],
        `${local(source)}. Use a named volume or an absolute path on the server`,
      );
  }
  for (const { key, service } of mounts) {
    if (decisionFor(decisions, key, service)) continue;
    reject(
      ['services', service, 'volumes'],
      msg`${local(key)}. Run ${suggest('init')}, or list it under ${EXTENSION}.mounts as config, data or development`,
    );
  }
  for (const [key, value] of Object.entries(decisions)) {
    const kinds = typeof value === 'string' ? [value] : Object.values(value);
    if (!kinds.some((kind) => kind.startsWith('data'))) continue;
    if (key.startsWith('~'))
      reject([EXTENSION, 'mounts', key], 'must be the absolute path of that data on the server');
    else if (!directory)
      reject(
        [EXTENSION, 'directory'],
        "is missing: set it to the directory for the app's data on the server",
      );
  }
  return problems;
}
