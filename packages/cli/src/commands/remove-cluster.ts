import type { ClusterLocation } from '@rollcall/app-file';
import {
  allContainers,
  CLUSTER_LABEL,
  type Cluster,
  type Driver,
  didYouMean,
  downRisks,
  type Engine,
  type EngineNetwork,
  History,
  isLive,
  type KeptVolume,
  keptVolumesText,
  msg,
  otherClusters,
  pendingRelease,
  pinsOf,
  plainContainers,
  readOverview,
  rejectComposeCluster,
  runningBackups,
  type ServiceKey,
  suggest,
  type Teardown,
} from '@rollcall/deploy';
import { missingProblems, readRemovable } from '@rollcall/deploy/internal';
import { certificatesVolume } from '@rollcall/drivers';
import { type ChangeOptions, change } from './change.ts';
import type { CommandHost } from './command.ts';
import { guardAt } from './confirm.ts';

interface RemovalOptions extends ChangeOptions {
  /** Undefined for the whole cluster. */
  readonly service: string | undefined;
  readonly volumes: boolean;
}

/** Call it under the cluster's lock. */
export async function removeCluster(
  driver: Driver,
  location: ClusterLocation,
  values: RemovalOptions,
  host: CommandHost,
): Promise<void> {
  const { service, volumes } = values;
  const found = await driver.read();
  await rejectComposeCluster(found);
  const { name, engine } = found;
  const networks = await ownNetworks(engine, name);
  const kept = volumes ? await readRemovable(found) : [];
  const remains = [...allContainers(found), ...networks, ...pinsOf(found), ...kept];
  if (remains.length === 0 && pendingRelease(found) === undefined) {
    host.stderr.write([`there is no cluster "${name}"`, ...otherClusters(found), ''].join('\n'));
    return;
  }
  const history = await History.read(found);
  const plain = plainContainers(found).flatMap((each) => each.service ?? []);
  const routed =
    service === undefined ? [] : (await readOverview(found)).services.map((each) => each.service);
  const missing =
    service === undefined ? [] : (await missingProblems(found, history)).map(({ node }) => node);
  const backups = runningBackups(found).filter(({ spec }) => spec.backup.service === service);
  const obsolete: ServiceKey[] =
    service === undefined
      ? []
      : [...backups, { service, role: plain.includes(service) ? 'plain' : 'backend' }];
  const settled: SettledVolume[] = [];
  const report = (...volume: SettledVolume) => settled.push(volume);
  const teardown = { cluster: found, history, networks, service, deletesVolumes: volumes, report };
  const guard = guardAt(location, history, async () => downRisks(teardown, kept));
  try {
    if (!(await change({ driver, cluster: found, desired: { obsolete, teardown }, ...guard }, values, host)))
      return;
    if (service === undefined) host.stdout.write(`${name} is down\n`);
    else reportService(service, [...new Set([...routed, ...plain, ...missing])], found, host);
    if (service === undefined && (await readRemovable(found)).length > 0)
      host.print(
        msg`Files that were written outside volumes are kept: see ${suggest('files')}. To delete them, run ${suggest('down --volumes')}.\n`,
      );
  } finally {
    reportVolumes(settled, name, host);
  }
}

type SettledVolume = Parameters<Teardown['report']>;

function reportVolumes(settled: readonly SettledVolume[], cluster: string, { stdout }: CommandHost): void {
  const kept: KeptVolume[] = [];
  for (const [volume, outcome] of settled) {
    const { source } = volume;
    if (outcome === 'deleted') stdout.write(`deleted the volume ${source}\n`);
    else if (outcome === 'in use') stdout.write(`kept the volume ${source}: another container uses it\n`);
    else if (source === certificatesVolume(cluster)) {
      // A CA issues only a few certificates per host and week.
      stdout.write(
        `Certificates are kept in the volume ${source}. To delete them, run \`docker volume rm ${source}\`.\n`,
      );
    } else kept.push(volume);
  }
  stdout.write(keptVolumesText(kept));
}

/** @param services those that the cluster had before */
function reportService(
  service: string,
  services: readonly string[],
  { name, containers }: Cluster,
  host: CommandHost,
): void {
  for (const { node } of containers.filter((each) => each.role === 'balancer' && !isLive(each))) {
    host.progress.warn(
      `${node} is not running and may keep the routes of ${service}. Run this again once it is up.`,
    );
  }
  if (services.includes(service)) {
    host.stdout.write(`the service ${service} is down\n`);
    return;
  }
  const problem = `the cluster "${name}" has no service "${service}"${didYouMean(service, services)}`;
  host.stderr.write(`${problem}\n${services.length > 0 ? `Services: ${services.join(', ')}.\n` : ''}`);
}

/** The cluster's own network is the last. */
async function ownNetworks(engine: Engine, cluster: string): Promise<EngineNetwork[]> {
  const own = (await engine.networks()).filter(({ labels }) => labels[CLUSTER_LABEL] === cluster);
  return [...own.filter(({ name }) => name !== cluster), ...own.filter(({ name }) => name === cluster)];
}
