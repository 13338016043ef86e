/** Works out what a deploy of an app changes. Nothing here changes the cluster. */

import type { Cluster } from '../../cluster/cluster.ts';
import { rejectComposeCluster } from '../../cluster/compose-guard.ts';
import { type SecretTexts, versionSecrets } from '../../cluster/secrets.ts';
import { type FoundContainer, isOpen, type Spec } from '../../model/container.ts';
import { differences } from '../../model/differences.ts';
import { msg, suggest } from '../../model/message.ts';
import { balancerName } from '../../model/names.ts';
import { newestNode } from '../../model/nodes.ts';
import { DEFAULT_SERVICE } from '../../model/service-variables.ts';
import { whyPinned } from '../../model/swarm.ts';
import { type Change, planChanges } from '../converge/changes.ts';
import { runningImageId } from '../converge/running-image.ts';
import { rejectHandovers, routeHolders } from '../converge/succession.ts';
import {
  containersOf,
  isSameService,
  type ServiceTarget,
  serviceContainers,
  serviceKeys,
} from '../converge/target.ts';
import { whyPortsClose } from '../ports/downtime.ts';
import { requireOwnNetwork } from '../reconcile/networks.ts';
import { requireRunnable } from '../reconcile/require-runnable.ts';
import type { Provenance } from '../releases/release.ts';
import { balancerNames } from '../swarm/balancer-names.ts';
import { balancerSpecs } from './balancers.ts';
import type { Checkout } from './checkout.ts';
import type { App } from './file/app.ts';
import { EXTENSION } from './file/extension.ts';
import type { Problem } from './file/problems.ts';
import type { Project } from './file/project.ts';
import type { PreparedImage } from './images.ts';
import type { FileContents } from './read-app.ts';
import { withServiceNames } from './service-names.ts';
import { completeSpec } from './service-spec.ts';
import { requireUsableVolumes } from './volumes.ts';

const SWARM_SECRET_BYTES = 500 * 1024;

export interface BalancerChange {
  readonly node: string;
  readonly action: 'create' | 'replace' | 'start' | 'remove';
  readonly reasons: readonly string[];
  /** Clients of the balancer are refused for a few seconds. */
  readonly closesPorts?: boolean;
}

export interface AppPlan {
  readonly targets: readonly ServiceTarget[];
  readonly changes: readonly Change[];
  readonly balancers: readonly Spec[];
  readonly balancerChanges: readonly BalancerChange[];
  readonly secrets: SecretTexts;
  /** The services that were not deployed from a file, and are left as they are. */
  readonly others: readonly string[];
}

/** An app with everything that was read on this machine. */
export interface LoadedApp {
  readonly app: App;
  readonly project: Project;
  readonly contents: FileContents;
  readonly checkout: Checkout | undefined;
  readonly provenance: Provenance;
}

/** @throws CliError `APP_FILE_INVALID`, or another if the cluster's engine cannot run the app */
export async function planApp(
  loaded: LoadedApp,
  images: ReadonlyMap<string, PreparedImage>,
  cluster: Cluster,
): Promise<AppPlan> {
  const { app, project } = loaded;
  const { engine, name } = cluster;
  await rejectComposeCluster(cluster);
  const containers = serviceContainers(cluster);
  const [completed, ownBalancers, failed, network] = await Promise.all([
    completeSpecs(loaded, images, cluster),
    balancerSpecs(app, project, cluster),
    failedJobs(containers, cluster),
    engine.network(name),
    requireUsableVolumes(app, cluster),
  ]);
  requireOwnNetwork(network, name);
  const specsOf = (role: string) => completed.specs.filter((_, index) => app.services[index]?.role === role);
  const named = withServiceNames({
    services: specsOf('backend'),
    plain: specsOf('plain'),
    balancers: ownBalancers,
  });
  const { swarm } = app.cluster;
  const serviceNames = balancerNames(named.services[0]?.serviceNames ?? [], named.plain, cluster.containers);
  const balancers = swarm ? named.balancers.map((spec) => ({ ...spec, serviceNames })) : named.balancers;
  const specs = new Map([...named.services, ...named.plain].map((spec) => [spec.service, spec]));
  if (swarm) project.reject(named.services.flatMap((spec) => unfitSecrets(spec, completed.secrets)));
  await requireRunnable([...specs.values()], engine);
  const resolving = app.services.map(
    async ({ service, role, count, dependsOn }): Promise<ServiceTarget[]> => {
      const spec = specs.get(service);
      if (!spec) return [];
      const imageId = await runningImageId(containersOf({ service, role }, containers), spec.image, engine);
      return [{ service, role, count, dependsOn, spec, imageId }];
    },
  );
  const targets = (await Promise.all(resolving)).flat();
  rejectHandovers(targets, containers);
  const unlisted = serviceKeys(containers).filter((key) => !targets.some((each) => isSameService(each, key)));
  const obsolete = unlisted.filter(
    (key) => specs.has(key.service) || containersOf(key, containers).some(({ spec }) => spec?.isFromFile),
  );
  project.reject(
    takenRoutes(
      targets,
      containers.filter((each) => !specs.has(each.service) && !each.spec?.isFromFile),
    ),
  );
  return {
    targets,
    changes: planChanges(targets, obsolete, containers, failed),
    balancers,
    balancerChanges: (swarm ? swarmBalancerChanges : balancerChanges)(balancers, cluster.containers),
    secrets: completed.secrets,
    others: unlisted.filter((key) => !obsolete.includes(key)).map(({ service }) => service),
  };
}

/** @returns the specs in the order of the services */
async function completeSpecs(
  { app, project, contents }: LoadedApp,
  images: ReadonlyMap<string, PreparedImage>,
  cluster: Cluster,
): Promise<{ specs: Spec[]; secrets: SecretTexts }> {
  const completing = app.services.map(async (each) => {
    const { service } = each;
    const own = containersOf(each, serviceContainers(cluster));
    const { versions, texts } = await versionSecrets(contents.get(service) ?? new Map(), own, cluster.engine);
    const image = images.get(service) ?? { name: '', config: undefined };
    const before = newestNode(own, service)?.spec;
    return {
      ...completeSpec(each, { image, before, secrets: versions, directory: project.directory }),
      texts,
    };
  });
  const completed = await Promise.all(completing);
  project.reject(completed.flatMap(({ problems }) => problems));
  return {
    specs: completed.map(({ spec }) => spec),
    secrets: new Map(completed.flatMap(({ texts }) => [...texts])),
  };
}

/** @param others the containers of services that the deploy leaves alone */
function takenRoutes(targets: readonly ServiceTarget[], others: readonly FoundContainer[]): Problem[] {
  return targets.flatMap((target) =>
    routeHolders(target, others).map(({ service = DEFAULT_SERVICE }) => ({
      path: ['services', target.service, EXTENSION, 'route'],
      reason: msg`is taken by ${service}. Choose another, or run ${suggest(`down --service ${service}`)}`,
    })),
  );
}

function unfitSecrets(spec: Spec, texts: SecretTexts): Problem[] {
  const { service = '', secrets = {} } = spec;
  return Object.entries(whyPinned(spec, []) ? {} : secrets).flatMap(([name, version]) => {
    const bytes = texts.get(version)?.length ?? 0;
    if (bytes > 0 && bytes < SWARM_SECRET_BYTES) return [];
    const reason = `has ${name} with ${bytes} bytes, but Swarm needs at least 1 byte and less than 500 KiB`;
    return [{ path: ['services', service, name.startsWith('/') ? 'configs' : 'secrets'], reason }];
  });
}

async function failedJobs(containers: readonly FoundContainer[], { engine }: Cluster): Promise<Set<string>> {
  const jobs = containers.filter(({ spec }) => spec?.isJob);
  const failed = jobs.map(async ({ id, state, service = '' }) =>
    state === 'exited' && (await engine.life(id)).exitCode === 0 ? [] : [service],
  );
  return new Set((await Promise.all(failed)).flat());
}

/** The balancers of all hosts have one spec. */
function swarmBalancerChanges(
  specs: readonly Spec[],
  containers: readonly FoundContainer[],
): BalancerChange[] {
  const found = containers.filter(({ role }) => role === 'balancer');
  const node = balancerName(0);
  if (found.length === 0) return [{ node, action: 'create', reasons: [] }];
  const reasons = specs.flatMap((spec) =>
    found.flatMap((old) => differences(old, { spec, imageId: old.imageId })),
  );
  return reasons.length > 0 ? [{ node, action: 'replace', reasons: [...new Set(reasons)] }] : [];
}

/** A balancer keeps its version of the image, which `rollcall upgrade` changes. */
function balancerChanges(specs: readonly Spec[], containers: readonly FoundContainer[]): BalancerChange[] {
  const found = containers.filter(({ role }) => role === 'balancer');
  const names = specs.map((_, index) => balancerName(index));
  const changes = specs.flatMap((spec, index): BalancerChange[] => {
    const node = balancerName(index);
    const old = found.find((each) => each.node === node);
    if (!old) return [{ node, action: 'create', reasons: [] }];
    const reasons = differences(old, { spec, imageId: old.imageId });
    const closesPorts = whyPortsClose(old, spec) !== undefined;
    if (reasons.length > 0) return [{ node, action: 'replace', reasons, closesPorts }];
    return isOpen(old) ? [] : [{ node, action: 'start', reasons }];
  });
  const surplus = found.filter(({ node }) => !names.includes(node));
  return [
    ...changes,
    ...surplus.map(({ node }): BalancerChange => ({ node, action: 'remove', reasons: [] })),
  ];
}
