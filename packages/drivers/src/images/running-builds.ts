/** Compares the builds that a cluster's nodes run with those of this command. */

import {
  type Build,
  buildOf,
  buildText,
  CliError,
  type Cluster,
  displayName,
  type Engine,
  type FoundContainer,
  isCurrent,
  isLive,
  isNewer,
  msg,
  ownName,
  suggest,
  type Text,
  withUnmanagedNodes,
} from '@rollcall/deploy';
import * as v from 'valibot';
import type { ImageHost } from './obtain.ts';
import { wantedBuild } from './wanted-build.ts';
import { mayHaveForeignRuntime } from './wrap/node-image.ts';

/** Files stay with the runtime when an image copies it or overrides its labels. Version 0.1.0 has only the second. */
const STAMP = '/opt/rollcall/role/sources.json';
const MANIFEST = '/opt/rollcall/node_modules/@rollcall/handler/package.json';
const stamp = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    image: v.optional(v.string(), 'rollcall/runtime'),
    version: v.pipe(v.string(), v.regex(/^[\w.+-]+$/)),
    sources: v.optional(v.pipe(v.string(), v.hexadecimal())),
  }),
);

/** Running nodes of one image that is not known to be built from this command's sources. */
export interface OtherBuild {
  readonly nodes: readonly FoundContainer[];
  /** Undefined if none of the nodes reports it. */
  readonly build: Build | undefined;
  readonly isNewer: boolean;
}

export async function otherBuilds(
  { engine, containers }: Pick<Cluster, 'engine' | 'containers'>,
  host: ImageHost,
): Promise<OtherBuild[]> {
  const live = containers.filter(isLive);
  const keyOf = ({ imageId, spec }: FoundContainer) => `${imageId} ${spec?.runtime}`;
  const images = new Map(live.map((each) => [keyOf(each), each.imageId]));
  const reading = [...images].map(async ([key, id]): Promise<OtherBuild[]> => {
    const nodes = live.filter((each) => keyOf(each) === key);
    const source = nodes[0]?.spec?.runtime;
    const mayBeWrapped = !source && nodes[0]?.role !== 'balancer';
    const [build, mayBeForeign] = await Promise.all([
      readStamp(nodes, engine),
      mayBeWrapped && mayHaveForeignRuntime(engine, id),
    ]);
    if (!build) return [{ nodes, build, isNewer: false }];
    const name = ownName(build.image) ?? '';
    const wanted = await wantedBuild(name, host);
    // The files of a runtime from Docker Hub prove nothing.
    if (isCurrent(build, wanted) && !mayBeForeign) return [];
    // Only labels have the commit's date, because a new commit alone must not change an image's files.
    const labeled = await Promise.all(
      (source ? [source] : [id, `rollcall/${name}:latest`]).map((each) => engine.finishedImage(each)),
    );
    const dated = source
      ? buildOf('haproxy', labeled[0])
      : labeled.map((image) => buildOf(name, image)).find((each) => each?.sources === build.sources);
    return [{ nodes, build, isNewer: isNewer({ ...build, committedAt: dated?.committedAt }, wanted) }];
  });
  return (await Promise.all(reading)).flat();
}

async function readStamp(nodes: readonly FoundContainer[], engine: Engine) {
  for (const { id } of nodes) {
    const text = (await engine.readFile(id, STAMP)) ?? (await engine.readFile(id, MANIFEST));
    const parsed = v.safeParse(stamp, text);
    if (parsed.success) return parsed.output;
  }
  return undefined;
}

/** Such as `ha (0.1.0); s1, s2 (0.2.0+1f0c9a7e)`. */
export function otherBuildsText(builds: readonly Pick<OtherBuild, 'nodes' | 'build'>[]): string {
  return builds
    .map(
      ({ nodes, build }) =>
        `${nodes.map(displayName).join(', ')} (${build ? buildText(build) : 'unknown version'})`,
    )
    .join('; ');
}

/** Warns if the cluster or the CLI needs an upgrade. A check that fails does not fail the command. */
export async function warnIfUpgradeDue(cluster: Cluster, host: ImageHost): Promise<void> {
  for (const warning of await upgradeWarnings(cluster, host)) host.progress.warn(warning);
}

/** What `warnIfUpgradeDue` prints, for a command that reads it alongside other things. */
export async function upgradeWarnings(cluster: Cluster, host: ImageHost): Promise<Text[]> {
  let others: OtherBuild[];
  try {
    others = (await otherBuilds(await withUnmanagedNodes(cluster), host)).filter(({ build }) => build);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return [`cannot check whether an upgrade is due: ${error.message}`];
  }
  const newer = others.filter((each) => each.isNewer);
  if (newer.length > 0)
    return [`this CLI is older than ${otherBuildsText(newer)}. Install the newer Rollcall.`];
  if (others.length === 0) return [];
  const advice =
    cluster.containers.length > 0
      ? msg`Run ${suggest('upgrade')}.`
      : 'Rebuild their images, and recreate them.';
  return [
    msg`an upgrade is due for ${otherBuildsText(others)}, whose Rollcall sources differ from this CLI's. ${advice}`,
  ];
}
