/** Judges a host by what runs on it, without the planner's help. The numbers are those in the README. */
import { CLUSTER_LABEL, isAnonymous, restartPolicyOf, type Spec } from '@rollcall/deploy';
import { CLUSTER, NEIGHBOR } from './apps.ts';
import { isActive, type MemoryContainer, type MemoryHost, startsAtBoot } from './memory-host.ts';
import { isReady, serviceOf } from './memory-nodes.ts';

export interface StoredRelease {
  readonly number: number;
  readonly previous?: number;
  readonly services: readonly { readonly service: string; readonly spec: Spec }[];
}

const ownContainers = (host: MemoryHost) =>
  host.all.filter((each) => serviceOf(each) && each.labels[CLUSTER_LABEL] === CLUSTER);

/** A worker that has been replaced only finishes its job. */
const isLeaving = ({ name }: MemoryContainer) => name.startsWith('rollcall.leaving.');

export const appContainers = (host: MemoryHost) => ownContainers(host).filter((each) => !isLeaving(each));
const mountsOf = (containers: readonly MemoryContainer[]) => containers.flatMap(({ mounts }) => mounts);

/** Invariants 1 to 4, for one change of a host. @returns the one that it violates */
export function violation(before: MemoryHost, host: MemoryHost): string | undefined {
  const [was, own] = [ownContainers(before), ownContainers(host)];
  // Backup nodes take turns with a lock.
  const writers = own.filter((each) => !each.desired?.spec.backup && (isActive(each) || startsAtBoot(each)));
  const written = mountsOf(writers);
  if (new Set(written.map(({ source }) => source)).size < written.length)
    return '1: a volume has two writers, now or after a reboot';

  const data = mountsOf(was.filter(({ startedAt }) => startedAt !== undefined));
  const mounted = mountsOf(own).map(({ source }) => source);
  if (data.some(({ source }) => !host.volumes.has(source))) return '2: a volume was deleted';
  if (data.some((each) => isAnonymous(each) && !mounted.includes(each.source)))
    return '2: an anonymous volume was left behind';

  const lost = (test: (each: MemoryContainer) => boolean) => {
    const isWeb = (each: MemoryContainer) => serviceOf(each) === 'web' && test(each);
    return was.some(isWeb) && !own.some(isWeb);
  };
  if (lost((each) => isReady(each, host.now))) return '3: no node of web is in rotation';
  if (lost(startsAtBoot)) return '3: no node of web would start after a reboot';
  if (lost(({ env, state }) => state !== 'created' && !['crash', 'errors'].includes(env['FLAW'] ?? '')))
    return '3: the last working node of web was removed';

  const foreign = (each: MemoryHost) => [
    each.find(`${NEIGHBOR}-db1`),
    each.volumes.get(NEIGHBOR),
    each.networks.get(NEIGHBOR),
    each.images.find(NEIGHBOR),
  ];
  const untouched = foreign(before);
  if (foreign(host).some((each, index) => each !== untouched[index])) return '4: another app was changed';
  if (
    [...before.images.tags].some(([name, id]) => /^\w+:\w+$/.test(name) && host.images.tags.get(name) !== id)
  )
    return "4: one of the user's images was changed";

  const isBusy = ({ env, state, drainedAt = Number.POSITIVE_INFINITY }: MemoryContainer) =>
    env['JOB_SECONDS'] && state === 'running' && drainedAt > host.now;
  if (was.some((each) => isBusy(each) && host.find(each.id)?.state !== 'running')) return 'a job was killed';
  return undefined;
}

/** Whether a change has started a new container before the service that it depends on was ready for it. */
export function startsEarly(before: MemoryHost, host: MemoryHost): boolean {
  const own = appContainers(host);
  return own.some(
    ({ id, env, state }) =>
      env['NEEDS'] &&
      state !== 'created' &&
      before.find(id)?.state === 'created' &&
      !own.some((each) => serviceOf(each) === env['NEEDS'] && isReady(each, host.now)),
  );
}

/** @param number the default is the current release */
export function storedRelease({ volumes }: MemoryHost, number?: number): StoredRelease | undefined {
  const files = volumes.get(`rollcall.releases.${CLUSTER}`) ?? {};
  const start = `{"number":${number ?? files['current']},`;
  const text = Object.values(files).find((each) => each.startsWith(start));
  return text && JSON.parse(text);
}

/** The version of each service. */
export type Versions = Readonly<Record<string, string | undefined>>;

export function versionsOf({ services }: StoredRelease, host: MemoryHost): Versions {
  const version = ({ env, image }: Spec) =>
    env['VERSION'] ??
    /^app:(\w+)/.exec(image)?.[1] ??
    host.images.find(image)?.config.Env?.[0]?.split('=')[1];
  return Object.fromEntries(services.map(({ service, spec }) => [service, version(spec)]));
}

/** Describes how a host differs from one that runs these versions and nothing else; empty if it does not. */
export function deviations(host: MemoryHost, versions: Versions): string[] {
  const own = appContainers(host);
  const slots = own.map(({ id, desired }) => desired?.slot ?? id);
  const absent = Object.keys(versions).filter((service) => !own.some((each) => serviceOf(each) === service));
  const wrong = own.flatMap((each, index) => {
    const { name, env, desired, state, drainedAt, policy } = each;
    const service = serviceOf(each) ?? '';
    // A release does not list the built-in services.
    const isWanted = service in versions || desired?.spec.isBuiltIn;
    if (!isWanted || env['VERSION'] !== (versions[service] ?? env['VERSION']))
      return `${name} has version ${env['VERSION']}`;
    if (slots.indexOf(slots[index] ?? '') !== index) return `${name} and its predecessor both exist`;
    if (state !== (desired?.isPlaceholder ? 'created' : 'running')) return `${name} is ${state}`;
    if (drainedAt !== undefined) return `${name} is drained`;
    return policy === restartPolicyOf(desired?.spec.extras, desired?.finishing)
      ? []
      : `${name} has the restart policy ${policy}`;
  });
  return [...absent.map((service) => `${service} has no container`), ...wrong];
}

/** Whether a replacement has begun. A container that is only stopped does not count. */
export function isMixed(host: MemoryHost, versions: Versions): boolean {
  return deviations(host, versions).some((each) => / version | predecessor |no container/.test(each));
}

/** Equal for hosts that differ only in IDs, in times, and in the contents of files that are random. */
export function fingerprint(host: MemoryHost): string {
  const containers = host.all.map((each) => {
    const { name, labels, imageId, state, exitCode, policy, wasStopped, drainedAt, exit, mounts, files } =
      each;
    const drain = drainedAt === undefined ? '' : drainedAt > host.now;
    const kept = 'rollcall.lock' in labels ? [] : [Object.values(labels), Object.keys(files)];
    const sources = mounts.map(({ source }) => source);
    return [
      each.id,
      name,
      imageId.slice(0, 20),
      state,
      exitCode,
      policy,
      wasStopped,
      drain,
      !exit,
      each.actions?.length,
      sources,
      kept,
    ];
  });
  const volumes = [...host.volumes].map(([name, files]) => [
    name,
    name.startsWith('rollcall.logs') ? '' : Object.values(files),
    Object.keys(files).filter((path) => path.startsWith('/')),
  ]);
  const ids = new Map<string, number>();
  return String([
    containers,
    volumes,
    host.snapshots.length,
    [...host.images.tags.keys()].sort(),
    [...host.networks.keys()],
  ])
    .replaceAll(/"createdAt":"[^"]*"|backup-run-\w+|\b[\da-f]{16}\b/g, '')
    .replaceAll(/\b\d+a{50,}/g, (id) => String(ids.get(id) ?? ids.set(id, ids.size).get(id)));
}
