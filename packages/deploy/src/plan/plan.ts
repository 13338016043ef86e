import { planLateTrials, planRepositoryCheck, withBackups } from '../backups/plan.ts';
import { otherChange } from '../execute/change.ts';
import { finishJobs } from '../execute/job.ts';
import { createNetwork, ensureIpv6Network } from '../execute/networks.ts';
import { all } from '../model/async.ts';
import { isLive } from '../model/container.ts';
import { distinctVolumes } from '../model/mounts.ts';
import { Names } from '../model/names.ts';
import { acceptsRemoteIpv6, ipv6NetworkName } from '../model/networks.ts';
import { keptVolumesText, unusedVolumes } from '../volumes/unused.ts';
import { planSidecars } from './balancers.ts';
import { planChanges } from './changes.ts';
import type { DesiredApp } from './desired.ts';
import { planFiles } from './files.ts';
import { planDeparture, planGateway } from './gateway.ts';
import { planNetworks, sharingNotes } from './networks.ts';
import type { Observed } from './observed.ts';
import type { Around, Plan, Planning } from './planning.ts';
import { planRestart } from './restart.ts';
import type { Scheduler } from './scheduler.ts';
import { planServices } from './services.ts';
import { call, removal, type Step, startedBy } from './steps.ts';
import { planTeardown } from './teardown.ts';
import { planTraffic } from './traffic.ts';
import { containersOf, isSameService, type Workload } from './workload.ts';

/** Returns the steps from the observed to the desired app. It does no I/O. */
export function plan(
  observed: Observed,
  desired: DesiredApp,
  {
    watchMs,
    scheduler,
    around = (steps) => steps,
  }: { readonly watchMs: number; readonly around?: Around; readonly scheduler?: Scheduler | undefined },
): Plan {
  if (desired.restore) return asPlan(desired.restore({ observed, scheduler }));
  const {
    workloads = [],
    obsolete = [],
    sidecars = [],
    traffic = {},
    unmanaged = [],
    teardown,
    record,
  } = desired;
  const { containers, leaving, failedJobs } = observed;
  const names = new Names([...containers, ...leaving].map(({ node }) => node));
  const networks = planNetworks({ desired, observed, scheduler });
  const nameHolders = observed.nameHolders.map((each) =>
    // A holder that has lost a network is replaced, like one that has stopped.
    each.networks.some((name) => networks.replaced.includes(name))
      ? { ...each, state: 'exited' as const }
      : each,
  );
  const planning = { desired, observed: { ...observed, nameHolders }, scheduler, watchMs, names };
  const differing = planChanges(workloads, obsolete, containers, failedJobs);
  const changing = workloads.filter((each) => differing.some((change) => isSameService(change, each)));
  const notes = sharingNotes(changing, planning);
  const services = planServices(differing, planning, planLateTrials);
  const gateway = planGateway(
    planning,
    changesIn(services).some(({ kind }) => kind === 'balancer'),
  );
  const main = [
    ...gateway.first,
    ...networks.first,
    ...(desired.provision ?? []),
    ...(notes.length > 0 ? [{ changes: notes, operations: [] }] : []),
    ...around(services, planning),
    ...planSidecars(sidecars, observed),
    ...planRestart(planning),
    ...planTraffic(traffic),
    ...unmanaged,
    ...gateway.last,
  ];
  if (teardown) return asPlan([planTeardown(teardown, main, planDeparture(planning), planning)]);

  const changes = changesIn(main);
  return asPlan([
    ...planRepositoryCheck(planning),
    ...(scheduler?.prepare() ?? []),
    ...(record
      ? [{ operations: [call('begin', () => record.begin(changes))], release: 'begin' as const }]
      : []),
    ...networks.subnets,
    ...(changes.length > 0
      ? [...preparation(main, changing, planning), ...withBackups(main, planning), ...volumeReport(planning)]
      : main),
    ...(record
      ? [{ operations: [call('commit', (context) => record.commit(context))], release: 'commit' as const }]
      : []),
    ...(scheduler?.settle() ?? []),
    ...networks.last,
  ]);
}

const asPlan = (steps: readonly Step[]): Plan => ({ steps, changes: changesIn(steps) });
const changesIn = (steps: readonly Step[]) => steps.flatMap(({ changes = [] }) => changes);

/** Whatever can fail without touching a running container comes first. */
function preparation(
  main: readonly Step[],
  changing: readonly Workload[],
  { desired, observed, scheduler }: Planning,
): Step[] {
  const { whole, restart, balancers = [], volumes = [] } = desired;
  const { create, start } = startedBy(main);
  const specs = [...create, ...start].flatMap(({ spec }) => spec ?? []);
  const needsIpv6 = specs.some(({ published }) => published && acceptsRemoteIpv6(published));
  const { cluster, missingVolumes } = observed;
  const isMissing = (network: string) => !observed.networks.some(({ name }) => name === network);
  const needsNetwork = specs.length > 0 && isMissing(cluster) && !scheduler;
  const networks = [
    ...(needsIpv6 ? [ipv6NetworkName(cluster)] : []),
    ...(needsNetwork || scheduler ? [cluster] : []),
  ];
  const changes = [
    ...missingVolumes.map((name) => otherChange('create', `the volume ${name}`)),
    ...networks.filter(isMissing).map((name) => otherChange('create', `the network ${name}`)),
  ];
  const operations = [
    // No change may stop a database in the middle of an interrupted command's migration.
    ...(whole || restart ? [call('finish jobs', finishJobs)] : []),
    ...[...balancers, ...changing].flatMap((each) =>
      each.imageId ? [] : [call('obtain image', (context) => context.imageOf(each))],
    ),
    // The containers that have the key may be gone by the time that another needs it.
    ...(specs.length > 0 ? [call('read gossip key', async ({ keyFile }) => keyFile?.())] : []),
    call('create volumes', ({ engine }) => all(volumes, (volume) => engine.volumes.ensure(volume))),
    ...(needsIpv6 ? [call('create IPv6 network', ensureIpv6Network)] : []),
    ...(needsNetwork ? [call('create network', createNetwork)] : []),
  ];
  const finished = observed.leaving.filter((each) => !isLive(each));
  return [
    { changes, operations },
    ...planFiles(desired, changing, observed),
    ...removal(finished, 'its job has finished'),
    ...(scheduler?.deliver(changing) ?? []),
  ];
}

/** `rollcall down` reports volumes itself, because it may delete them. */
function volumeReport({ desired, observed }: Planning): Step[] {
  const { workloads = [], obsolete = [], balancers, whole } = desired;
  const keys = [...workloads.filter(({ role }) => role === 'backend'), ...(whole ? obsolete : [])];
  const before = [
    ...observed.containers.filter(({ role }) => balancers && role === 'balancer'),
    ...keys.flatMap((key) => containersOf(key, observed.containers)),
  ];
  if (distinctVolumes(before).length === 0) return [];
  const report = call('report volumes', async ({ read, progress }) =>
    progress.print(keptVolumesText(unusedVolumes(before, (await read()).all))),
  );
  return [{ operations: [report] }];
}
