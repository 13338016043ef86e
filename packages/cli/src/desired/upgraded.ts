import { withConnectivity } from '@rollcall/app-file';
import {
  BACKUP_IMAGE,
  CliError,
  type Cluster,
  type DesiredApp,
  type DesiredContainer,
  type Engine,
  type FoundContainer,
  isLive,
  isReleaseName,
  newestNode,
  ownName,
  parseWrapLabel,
  regularBalancers,
  type Spec,
  type Strategy,
  serviceNames,
  TITLE,
  type Workload,
} from '@rollcall/deploy';
import { RUNTIME_SOURCE } from '@rollcall/deploy/internal';
import {
  type ImageHost,
  MADE_FROM,
  mayHaveForeignRuntime,
  nodeImage,
  obtainImage,
  RUNTIME_IMAGE,
  requireNodeImage,
} from '@rollcall/drivers';
import { mountedRuntime } from '@rollcall/drivers/internal';
import { desiredNodes } from './nodes.ts';

/**
 * Obtains this version's Rollcall images, and returns the current cluster as it would be with them.
 *
 * @throws CliError `IMAGE_ABSENT`, `IMAGE_UNFIT`
 */
export async function upgradedCluster(
  { name, engine, containers }: Omit<Cluster, 'all'>,
  strategy: Strategy,
  host: ImageHost,
): Promise<DesiredApp> {
  for (const image of await usedOwnImages(containers, engine)) await obtainImage(engine, image, host);
  const services = serviceNames(containers).map(async (service): Promise<Workload[]> => {
    const { prefix: _unchanged, ...desired } = desiredNodes(service, {}, containers);
    const image = await originalImage(desired.spec, containers, engine);
    const imageId = await nodeImage(engine, { ...desired.spec, image }, host).catch((error: unknown) => {
      if (!(error instanceof CliError && error.code === 'IMAGE_ABSENT')) throw error;
      host.progress.warn(
        `${service} is skipped, because ${error.message}. Deploy it again${isReleaseName(desired.spec.image) ? ' with --rebuild' : ''}, and then upgrade.`,
      );
      return undefined;
    });
    // It could not be wrapped again, so the service stays as it is.
    if (imageId === undefined || (await mayHaveForeignRuntime(engine, imageId))) return [];
    const runtime = desired.spec.runtime && (await mountedRuntime(engine, host));
    const spec = { ...desired.spec, ...(runtime && { runtime }) };
    return [{ ...desired, spec, imageId, role: 'backend', dependsOn: [], strategy }];
  });
  const found = regularBalancers(containers);
  const specs = withConnectivity(
    found.flatMap(({ spec }) => spec ?? []),
    name,
  );
  const balancers = found.map((each, index) => ({ ...each, spec: specs[index] }));
  // A balancer with an unreadable label would be removed as surplus.
  const areKnown = specs.length === found.length;
  const sidecars = containers.filter((each) => each.spec?.app && isLive(each));
  return {
    coversApp: true,
    ...(areKnown && { balancers: await unchanged(balancers, engine, host) }),
    workloads: (await Promise.all(services)).flat(),
    sidecars: await unchanged(sidecars, engine, host),
  };
}

/** The image's name may have been pruned. A dump needs the client of the running database even if the name has moved. */
async function originalImage(
  { image, service = '', hasBackupTools, runtime }: Spec,
  containers: readonly FoundContainer[],
  engine: Engine,
): Promise<string> {
  const node = newestNode(containers, service);
  if (node && runtime && !(await engine.imageId(image))) return node.imageId;
  const label =
    hasBackupTools && node && parseWrapLabel((await engine.finishedImage(node.imageId))?.config.Labels);
  if (!label || (await engine.imageContent(image))?.digest === label.content) return image;
  return (await engine.imageId(label.finishedId)) ?? image;
}

/** Returns the Rollcall images that the cluster uses directly, as a base image, or as the source of the runtime. */
async function usedOwnImages(containers: readonly FoundContainer[], engine: Engine): Promise<Set<string>> {
  const images = new Set(
    containers.flatMap(({ spec }) => (spec?.hasBackupTools ? BACKUP_IMAGE : (spec?.image ?? []))),
  );
  const own = await Promise.all([...images].map((image) => underlyingOwnImage(image, engine)));
  return new Set(own.flatMap((image) => image ?? []));
}

async function underlyingOwnImage(image: string, engine: Engine): Promise<string | undefined> {
  if (ownName(image) !== undefined) return image;
  const { [MADE_FROM]: madeFrom, [TITLE]: title = '' } =
    (await engine.finishedImage(image))?.config.Labels ?? {};
  if (madeFrom !== undefined) return RUNTIME_IMAGE;
  if (!(await engine.hasRuntime(image)))
    return (await engine.canMountRuntime?.(RUNTIME_SOURCE)) ? RUNTIME_SOURCE : RUNTIME_IMAGE;
  return ownName(title) === undefined ? undefined : title;
}

/** Returns the same containers with the current IDs of their images. */
async function unchanged(
  containers: readonly FoundContainer[],
  engine: Engine,
  host: ImageHost,
): Promise<DesiredContainer[]> {
  const desired: DesiredContainer[] = [];
  for (const { node, role, slot, spec } of containers) {
    if (!spec) continue;
    desired.push({ node, role, slot, spec, imageId: await requireNodeImage(engine, spec.image, host) });
  }
  return desired;
}
