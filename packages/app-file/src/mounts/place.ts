/** Applies `x-rollcall.mounts` to an app. */

import { statSync } from 'node:fs';
import { basename, posix } from 'node:path';
import { isBelow, volumeSource } from '@rollcall/deploy';
import type { App, AppService } from '../file/app.ts';
import { EXTENSION } from '../file/extension.ts';
import { type Decision, type Decisions, decisionFor, isData } from '../file/mount-keys.ts';
import type { Problem } from '../file/problems.ts';
import {
  bindsIn,
  type ConfigMount,
  type LocalMount,
  localMounts,
  localPath,
  type MountProject,
  pathWithin,
  serverMountProblems,
} from './sources.ts';
import { modeOf, readTree } from './tree.ts';

export interface DataMount extends LocalMount {
  /** Where the engine's host has it. */
  readonly hostPath: string;
  readonly isFile: boolean;
  readonly mode: number;
}

export interface PlacedMounts {
  /** Its data is on the engine's host, and it has no `config` or `development` mounts. */
  readonly app: App;
  readonly configs: readonly ConfigMount[];
  readonly data: readonly DataMount[];
  readonly problems: readonly Problem[];
}

type Decided = LocalMount & { readonly decision: Decision };

/**
 * @param document the output of `docker compose config`
 * @param sourceOf returns the path from which a `config` mount is read
 */
export async function placeMounts(
  app: App,
  document: unknown,
  project: MountProject,
  isRemote: boolean,
  sourceOf = (path: string) => path,
): Promise<PlacedMounts> {
  const { mounts: decisions = {}, directory } = app.cluster;
  const { substitutes = new Map<string, string>() } = project;
  const mounts = isRemote || app.cluster.mounts ? await localMounts(document, project) : [];
  const problems = isRemote ? serverMountProblems(document, mounts) : [];
  const decided = mounts.flatMap((mount): Decided[] => {
    const decision = decisionFor(decisions, mount.key, mount.service);
    return decision ? [{ ...mount, decision }] : [];
  });
  const data = decided.filter(({ decision }) => isData(decision)).map((each) => asData(each, directory));
  const configs: ConfigMount[] = [];
  for (const mount of decided.filter(({ decision }) => !isData(decision))) {
    const inner = listedInside(mount, decisions, project.directory);
    const innerData = inner.filter(({ decision }) => isData(decision)).map((each) => asData(each, directory));
    const { volumes, tmpfs } = app.services.find(({ service }) => service === mount.service)?.spec ?? {};
    const isWanted = ({ key, service, target }: DataMount) => {
      if (target in { ...volumes, ...tmpfs } || !decisionFor(decisions, key, service)) return false;
      // Without `.:/app`, the app has no use for its database's ./pgdata.
      return (
        mount.decision === 'config' ||
        typeof decisions[key] === 'object' ||
        !mounts.some((each) => each.key === key)
      );
    };
    data.push(...innerData.filter(isWanted));
    if (mount.decision !== 'config') continue;
    const within = ({ target }: LocalMount) => posix.relative(mount.target, target);
    // What is in one service's image is still part of the directory that another service mounts.
    const excluded = inner.filter(
      ({ key, decision }) =>
        isData(decision) || (decision === 'development' && !mounts.some((each) => each.key === key)),
    );
    // A web server may publish the directory, so it gets neither .env nor its substitute.
    const replaced = [...substitutes.keys()].flatMap(
      (path) => (basename(path) === '.env' && pathWithin(mount.path, path)) || [],
    );
    const tree = readTree(
      substitutes.get(mount.path) ?? sourceOf(mount.path),
      [...excluded.map(within), ...replaced],
      project.directory,
    );
    // The engine cannot create a mount point in a read-only mount.
    const points = innerData.map((each) => ({
      path: within(each),
      mode: 0o755,
      ...(each.isFile && { content: Buffer.alloc(0) }),
    }));
    if (typeof tree === 'string') problems.push({ path: [EXTENSION, 'mounts', mount.key], reason: tree });
    else configs.push({ ...mount, entries: [...tree, ...points] });
  }
  const services = app.services.map((service) => withMounts(service, decided, data));
  const volumes = app.volumes.flatMap((volume) => {
    const device = data.find((each) => each.volume === volume.name)?.hostPath;
    if (device) return [{ ...volume, driverOptions: { ...volume.driverOptions, device } }];
    return decided.some((each) => each.volume === volume.name) ? [] : [volume];
  });
  const required = bindsIn(document)
    .filter(
      (bind) =>
        bind.mustExist &&
        !decided.some((each) => each.service === bind.service && each.target === bind.target),
    )
    .map((bind) => ({ ...bind, key: bind.path, hostPath: bind.path, isFile: false, mode: 0 }));
  return { app: { ...app, services, volumes }, configs, data: [...data, ...required], problems };
}

/** The listed paths below a mounted directory, as if they were mounts too. One service's data is data for all. */
function listedInside(mount: LocalMount, decisions: Decisions, directory: string): Decided[] {
  return Object.entries(decisions).flatMap(([key, value]) => {
    const path = localPath(key, directory);
    const within = pathWithin(mount.path, path);
    const decision =
      typeof value === 'string'
        ? value
        : (decisionFor(decisions, key, mount.service) ?? Object.values(value).find(isData));
    if (!within || !decision) return [];
    return {
      ...mount,
      key,
      path,
      decision,
      target: posix.join(mount.target, within),
      volume: undefined,
      mustExist: false,
    };
  });
}

function asData({ decision, ...mount }: Decided, directory: string | undefined): DataMount {
  const { key, path } = mount;
  const usual = directory && !key.startsWith('~') ? posix.resolve(directory, key) : path;
  const local = statIfPossible(path);
  const isFile = decision === 'data-file' || local?.isFile() === true;
  // Traefik rejects an acme.json that others can read.
  const mode = local ? modeOf(local) : isFile ? 0o600 : 0o755;
  return { ...mount, hostPath: decision.startsWith('/') ? decision : usual, isFile, mode };
}

function statIfPossible(path: string) {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}

function withMounts(
  service: AppService,
  decided: readonly Decided[],
  data: readonly DataMount[],
): AppService {
  const isOwn = (mount: LocalMount) => mount.service === service.service;
  const { volumes: before = {}, ...spec } = service.spec;
  const volumes = new Map(Object.entries(before));
  for (const { target, decision } of decided.filter(isOwn)) {
    if (!isData(decision)) volumes.delete(target);
    if (decision !== 'development') continue;
    // Such a volume only shields the image's files from the mount. It would keep those of the first release forever.
    for (const [path, volume] of volumes) {
      const isShield = /\/(node_modules|vendor|\.?venv|\.next|\.nuxt)$/.test(path);
      if (isShield && (isBelow(path, target) || volume === path)) volumes.delete(path);
    }
  }
  for (const { target, hostPath, isReadOnly } of data.filter((each) => isOwn(each) && !each.volume)) {
    const written = before[target];
    const rest = written?.slice(volumeSource(written)?.length) ?? `:${target}${isReadOnly ? ':ro' : ''}`;
    volumes.set(target, hostPath + rest);
  }
  return { ...service, spec: { ...spec, ...(volumes.size > 0 && { volumes: Object.fromEntries(volumes) }) } };
}
