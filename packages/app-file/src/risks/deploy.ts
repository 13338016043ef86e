/** The risks of a deploy from an app file, and of a rollback. */

import {
  abandonedMounts,
  allContainers,
  type CheckedPlan,
  type Cluster,
  containersOf,
  dataRisks,
  type History,
  portRisks,
  type Risk,
  type RolloutOptions,
  removalText,
  riskyChanges,
  type ServiceChange,
  type Spec,
  serviceChanges,
  serviceContainers,
} from '@rollcall/deploy';
import { envFileNames } from '../app/provenance.ts';
import type { LoadedApp } from '../app/read-app.ts';
import { hasOtherRepository } from '../backup/deployed.ts';
import type { Project } from '../file/project.ts';
import { mappingAt } from '../file/values.ts';
import { parseWritten } from '../file/yaml.ts';
import type { PreparedImage } from '../images/images.ts';
import { notifyRisks } from '../notify/monitor.ts';
import { commitRisks, fileRisks, readOwnership, takeoverRisk } from './source.ts';
import { valueRisks } from './values.ts';

export async function deployRisks(
  loaded: LoadedApp,
  plan: CheckedPlan,
  images: ReadonlyMap<string, PreparedImage>,
  { cluster, history }: { readonly cluster: Cluster; readonly history: History },
  options: RolloutOptions,
): Promise<Risk[]> {
  const { app, project } = loaded;
  const { workloads: targets = [], balancers = [] } = plan.desired;
  const removals = removedServices(plan, cluster).map(({ service, action }) => {
    const why = action === 'remove' ? whyUnlisted(service, project) : 'it has 0 replicas';
    return removalText(service, why, abandonedMounts(service, targets, cluster));
  });
  const imageVolumes = ({ service = '' }: Spec) => {
    const config = images.get(service)?.config;
    return config && Object.keys(config.Volumes ?? {});
  };
  const replaced = serviceChanges(plan.changes)
    .filter(({ action }) => action === 'replace')
    .map(({ service }) => service);
  const renewed = options['renew-anon-volumes'] ? replaced : [];
  const movesBackups =
    targets.some(({ service, spec }) => spec.backup && replaced.includes(service)) &&
    (await hasOtherRepository(app, cluster));
  const dropsProtection = history.app.isProtected && app.cluster.protect === false;
  return [
    ...(await sourceRisks(loaded, plan, history, removals.length > 0)),
    ...riskyChanges([...removals, ...lostBuiltIns(plan, cluster)]),
    ...(await dataRisks(targets, cluster, { imageVolumes, renewed, left: history.app.left ?? [] })),
    ...portRisks(runningSpecs(cluster), [...startedSpecs(plan), ...balancers.map(({ spec }) => spec)]),
    ...valueRisks(
      {
        specs: targets.map(({ spec }) => spec),
        secrets: plan.secrets,
        files: project.files,
        envFiles: envFileNames(project, loaded.checkout),
      },
      history,
    ),
    ...riskyChanges(
      movesBackups
        ? ['the backups go to another repository, because x-rollcall.backup.repository has changed']
        : [],
    ),
    ...(await notifyRisks(app, cluster)),
    ...riskyChanges(dropsProtection ? [`${app.name} is no longer protected`] : []),
  ];
}

/** A rollback is expected to remove newer services, so only their data makes that a risk. */
export async function rollbackRisks(plan: CheckedPlan, release: number, cluster: Cluster): Promise<Risk[]> {
  const { workloads = [] } = plan.desired;
  const removals = removedServices(plan, cluster).flatMap(({ service }) => {
    const abandoned = abandonedMounts(service, workloads, cluster);
    return abandoned.length > 0
      ? [removalText(service, `release ${release} does not have it`, abandoned)]
      : [];
  });
  return [
    ...riskyChanges([...removals, ...lostBuiltIns(plan, cluster)]),
    ...(await dataRisks(workloads, cluster)),
    ...portRisks(runningSpecs(cluster), startedSpecs(plan)),
  ];
}

async function sourceRisks(
  { app, checkout, provenance }: LoadedApp,
  { changes }: CheckedPlan,
  history: History,
  removesServices: boolean,
): Promise<Risk[]> {
  const ownership = await readOwnership(checkout, history);
  if (ownership === 'foreign' || (ownership === 'unproven' && removesServices))
    return [takeoverRisk(app.name, history.app.repository, checkout)];
  const owner = checkout && ownership === 'unproven' && history.app.repository;
  const transfer = riskyChanges(
    owner ? [`${app.name} was deployed from ${owner.location}, which may be another repository`] : [],
  );
  if (changes.length === 0) return transfer;
  const running = history.lastFromFile;
  return [...transfer, ...(await commitRisks(checkout, running)), ...fileRisks(provenance, running)];
}

/** Jobs have done their work, and a service that changes its role is only replaced. */
function removedServices({ changes, desired }: CheckedPlan, cluster: Cluster): ServiceChange[] {
  const containers = serviceContainers(cluster);
  return serviceChanges(changes)
    .filter(({ service, role, action, count }) =>
      action === 'remove'
        ? !desired.workloads?.some((each) => each.service === service)
        : role === 'plain' && count === 0,
    )
    .filter((change) =>
      containersOf(change, containers).some(({ spec }) => !spec?.isJob && !spec?.isBuiltIn),
    );
}

/** A built-in service that only changes its name is not lost. */
function lostBuiltIns(
  { desired: { workloads = [], obsolete = [] } }: CheckedPlan,
  cluster: Cluster,
): string[] {
  const lossOf = ({ spec }: { readonly spec: Spec | undefined }) => {
    if (!spec?.isBuiltIn) return [];
    return spec.backup ? `the backups of ${spec.backup.service} stop` : 'the app is no longer monitored';
  };
  const kept = workloads.flatMap(lossOf);
  return obsolete
    .flatMap((key) => containersOf(key, cluster.containers).flatMap(lossOf))
    .filter((text) => !kept.includes(text));
}

function whyUnlisted(service: string, { files }: Project): string {
  const profiles = files.flatMap(
    ({ text }) => mappingAt(mappingAt(mappingAt(parseWritten(text))['services'])[service])['profiles'] ?? [],
  );
  return profiles.length > 0
    ? `COMPOSE_PROFILES does not include ${profiles.join(' or ')}, nor does --profile`
    : 'the file does not have it';
}

function runningSpecs(cluster: Cluster): Spec[] {
  return allContainers(cluster).flatMap(({ spec }) => spec ?? []);
}

function startedSpecs({ desired: { workloads = [] } }: CheckedPlan): Spec[] {
  return workloads.filter(({ count }) => count > 0).map(({ spec }) => spec);
}
