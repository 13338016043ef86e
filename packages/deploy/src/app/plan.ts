import { otherChange } from '../execute/change.ts';
import { finishJobs } from '../execute/job.ts';
import { createNetwork, ensureIpv6Network } from '../execute/networks.ts';
import { call, removal, type Step, startedBy } from '../execute/steps.ts';
import { planLateTrials, planRepositoryCheck, withBackups } from '../features/backups/plan.ts';
import { planDeparture, planGateway } from '../features/gateway/plan.ts';
import { isLive } from '../model/container.ts';
import { distinctVolumes } from '../model/mounts.ts';
import { Names } from '../model/names.ts';
import { acceptsRemoteIpv6, ipv6NetworkName } from '../model/networks.ts';
import { planSidecars } from '../plan/balancers.ts';
import { planChanges } from '../plan/changes.ts';
import type { DesiredApp } from '../plan/desired.ts';
import { createVolume, planFiles } from '../plan/files.ts';
import { planNetworks, sharingNotes } from '../plan/networks.ts';
import type { Observed } from '../plan/observed.ts';
import type { Around, Plan, Planning } from '../plan/planning.ts';
import { planRestart } from '../plan/restart.ts';
import type { Scheduler } from '../plan/scheduler.ts';
import { planServices } from '../plan/services.ts';
import { planTeardown } from '../plan/teardown.ts';
import { planTraffic } from '../plan/traffic.ts';
import { keptVolumesText, unusedVolumes, withHolders } from '../state/volumes/unused.ts';
import { containersOf, isSameService, type Workload } from '../state/workload.ts';
import { all } from '../support/async.ts';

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
    call('create volumes', ({ engine }) => all(volumes, (volume) => createVolume(volume, engine))),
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
  const report = call('report volumes', async (context) => {
    const unused = unusedVolumes(before, (await context.read()).all);
    context.progress.print(keptVolumesText(await withHolders(unused, context)));
  });
  return [{ operations: [report] }];
}
