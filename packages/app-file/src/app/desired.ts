/** Turns an app file into a desired app. */

import {
  type Cluster,
  type Copy,
  containersOf,
  DEFAULT_SERVICE,
  type Deployed,
  type DesiredApp,
  type DesiredContainer,
  type FileOwner,
  type FoundContainer,
  isSameService,
  type MultiHostRules,
  msg,
  NextRelease,
  newestNode,
  type RolloutOptions,
  rejectComposeCluster,
  rejectHandovers,
  routeHolders,
  runningImageId,
  type SecretTexts,
  type Spec,
  serviceContainers,
  serviceKeys,
  suggest,
  versionSecrets,
  type Workload,
} from '@rollcall/deploy';
import { type ImageHost, multiHostRules } from '@rollcall/drivers';
import { backupCoverage } from '../backup/coverage.ts';
import { EXTENSION } from '../file/extension.ts';
import type { Problem } from '../file/problems.ts';
import type { PreparedImage } from '../images/images.ts';
import { withCopies } from '../mounts/copies.ts';
import { dataPaths } from '../mounts/find-data.ts';
import { balancerSpecs, desiredAppBalancers } from '../specs/balancers.ts';
import { withServiceNames } from '../specs/service-names.ts';
import { completeSpec } from '../specs/service-spec.ts';
import { ownVolumes, requireUsableVolumes } from '../specs/volumes.ts';
import { builtInWorkloads } from './built-in.ts';
import type { LoadedApp } from './read-app.ts';
import { fileRecord } from './record.ts';

export interface FileApp extends DesiredApp {
  readonly workloads: readonly Workload[];
  readonly balancers: readonly DesiredContainer[];
  /** The services that were not deployed from a file, and are left as they are. */
  readonly others: readonly string[];
}

/** @throws CliError `APP_FILE_INVALID`, or another if the cluster's engine cannot run the app */
export async function desiredApp(
  loaded: LoadedApp,
  images: ReadonlyMap<string, PreparedImage>,
  { cluster, history }: Deployed,
  options: RolloutOptions,
  host: ImageHost,
): Promise<FileApp> {
  const { app, project } = loaded;
  const { engine } = cluster;
  await rejectComposeCluster(cluster);
  const containers = serviceContainers(cluster);
  const [completed, ownBalancers] = await Promise.all([
    completeSpecs(loaded, images, cluster),
    balancerSpecs(app, project, cluster),
    requireUsableVolumes(app, cluster),
  ]);
  for (const warning of completed.warnings) host.progress.warn(warning);
  const specsOf = (role: string) => completed.specs.filter((_, index) => app.services[index]?.role === role);
  const named = withServiceNames({
    services: specsOf('backend'),
    plain: specsOf('plain'),
    balancers: ownBalancers,
  });
  const rules = multiHostRules(app.cluster);
  const specs = new Map([...named.services, ...named.plain].map((spec) => [spec.service, spec]));
  if (rules) project.reject(named.services.flatMap((spec) => unfitSecrets(spec, completed.secrets, rules)));
  const resolving = app.services.map(
    async ({ service, role, count, dependsOn, source }): Promise<Workload[]> => {
      const spec = specs.get(service);
      if (!spec) return [];
      const imageId =
        images.get(service)?.running?.get(service) ??
        (await runningImageId(containersOf({ service, role }, containers), spec.image, engine));
      const { order = spec.extras?.updateOrder, 'at-a-time': atATime } = options;
      return [
        {
          service,
          role,
          count,
          dependsOn,
          spec,
          imageId,
          isPulled: !source.build,
          strategy: { order, atATime, batches: 'all' },
        },
      ];
    },
  );
  const targets = (await Promise.all(resolving)).flat();
  rejectHandovers(targets, containers);
  const coverage = backupCoverage(app, images);
  project.reject(coverage.problems);
  for (const note of coverage.notes) host.progress.warn(note);
  if (app.cluster.notify?.url === '')
    host.progress.warn(`notifications are off, because ${EXTENSION}.notify.url is empty.`);
  const builtIn = await builtInWorkloads(loaded, [...specs.values()], cluster);
  const listed = [...targets, ...builtIn.workloads];
  const unlisted = serviceKeys(containers).filter((key) => !listed.some((each) => isSameService(each, key)));
  const obsolete = unlisted.filter(
    (key) => specs.has(key.service) || containersOf(key, containers).some(({ spec }) => spec?.isFromFile),
  );
  project.reject(
    takenRoutes(
      targets,
      containers.filter((each) => !specs.has(each.service) && !each.spec?.isFromFile),
    ),
  );
  const next = new NextRelease(cluster, history, targets, host.progress);
  const desired = desiredAppBalancers(named.balancers, cluster.containers);
  return {
    whole: 'deploy',
    previewOf: app.previewOf,
    backsUpFirst: app.cluster.backup?.['before-deploy'],
    skipsBackups: options['skip-backup'],
    workloads: [
      ...targets.map((each) => ({
        ...each,
        spec: next.stamp(each),
        isUnverified: containersOf(each, containers).some((container) => next.isUnfinished(container)),
      })),
      ...builtIn.workloads,
    ],
    obsolete,
    balancers: desired,
    volumes: ownVolumes(app, (service) => fileOwner(service, loaded, images)),
    record: fileRecord(loaded, { next, workloads: targets, balancers: desired }, { cluster, history }, host),
    secrets: new Map([...completed.secrets, ...builtIn.secrets]),
    copies: completed.copies,
    dataPaths: dataPaths(loaded.missingData, (service) => fileOwner(service, loaded, images)),
    others: unlisted.filter((key) => !obsolete.includes(key)).map(({ service }) => service),
  };
}

/** @returns the specs in the order of the services */
async function completeSpecs(
  loaded: LoadedApp,
  images: ReadonlyMap<string, PreparedImage>,
  cluster: Cluster,
): Promise<{ specs: Spec[]; warnings: string[]; secrets: SecretTexts; copies: Copy[] }> {
  const { app, project, contents, configs } = loaded;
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
  const secrets = new Map(completed.flatMap(({ texts }) => [...texts]));
  const specs = completed.map(({ spec }) => spec);
  const ownerOf = (service: string) => fileOwner(service, loaded, images);
  const warnings = completed.flatMap(({ warning }) => warning ?? []);
  return { ...withCopies(specs, { cluster: app.name, configs, secrets, ownerOf }), secrets, warnings };
}

/** Undefined for root. */
function fileOwner(
  service: string,
  { app }: LoadedApp,
  images: ReadonlyMap<string, PreparedImage>,
): FileOwner | undefined {
  const image = images.get(service);
  const user = app.services.find((each) => each.service === service)?.spec.user || image?.config?.User;
  if (!image || !user || /^(root|0)(:|$)/.test(user)) return undefined;
  return { user, image: image.running?.get(service) ?? image.name };
}

/** @param others the containers of services that the deploy leaves alone */
function takenRoutes(targets: readonly Workload[], others: readonly FoundContainer[]): Problem[] {
  return targets.flatMap((target) =>
    routeHolders(target, others).map(({ service = DEFAULT_SERVICE }) => ({
      path: ['services', target.service, EXTENSION, 'route'],
      reason: msg`is taken by ${service}. Choose another, or run ${suggest(`down --service ${service}`)}`,
    })),
  );
}

function unfitSecrets(spec: Spec, texts: SecretTexts, rules: MultiHostRules): Problem[] {
  const { service = '', secrets = {} } = spec;
  return Object.entries(secrets).flatMap(([name, version]) => {
    const bytes = texts.get(version)?.length ?? 0;
    const problem = rules.secretProblem(spec, bytes);
    if (!problem) return [];
    const reason = `has ${name} with ${bytes} bytes, but ${problem}`;
    return [{ path: ['services', service, name.startsWith('/') ? 'configs' : 'secrets'], reason }];
  });
}
