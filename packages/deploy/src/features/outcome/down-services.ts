/** Compares what runs with the release. `ps` and the end of every change both rely on this. */

import { type FoundContainer, isPlaceholder } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { allowsFinishing, runsImageServer } from '../../model/finishing.ts';
import { allContainers, type Cluster } from '../../state/cluster.ts';
import { finishedIds } from '../../state/finished.ts';
import type { Overview } from '../../state/overview/overview.ts';
import { describeProblem } from '../../state/overview/problem.ts';
import { isLeftStopped, unfinishedProblems } from '../../state/overview/unfinished.ts';
import { History } from '../../state/releases/history.ts';
import { type ReleasedService, releasedContainers } from '../../state/releases/release.ts';
import { serviceContainers } from '../../state/workload.ts';
import { all } from '../../support/async.ts';
import { msg, suggest, type Text } from '../../support/message.ts';
import { dataVolumes } from '../backups/spec.ts';

/** A service of the release that should be running, and is not. */
export interface DownService {
  readonly service: string;
  /** It has no container, not even a stopped one. */
  readonly isMissing: boolean;
  /** What is wrong and what to do, in words that follow its name and a colon. */
  readonly problem: Text;
}

export interface Comparison {
  readonly down: readonly DownService[];
  /** The services that need no container, for the app's record. */
  readonly idle: readonly string[];
}

/** @param isDropped whether the running command has removed a service, or scaled it to zero */
export async function compareWithRelease(
  cluster: Cluster,
  history: History,
  isDropped: (released: ReleasedService) => boolean = () => false,
): Promise<Comparison> {
  const services = expectedServices(history);
  const containers = releasedContainers(serviceContainers(cluster));
  const finished = await finishedIds(containers, cluster.engine);
  // Earlier versions recorded only the volumes that `rollcall down` left.
  const { left = [], idle = left.map(({ service }) => service) } = history.app;

  const judge = async (released: ReleasedService): Promise<DownService | 'running' | 'idle'> => {
    const { service, count } = released;
    const own = containers.filter((each) => each.service === service);
    if (own.some(({ state }) => state === 'running')) return 'running';
    const stopped = own.findLast((each) => !isPlaceholder(each) && !finished.has(each.id));
    const problem = stopped && (await stoppedProblem(stopped, cluster));
    if (stopped) return problem ? { service, isMissing: false, problem } : 'running';
    if (own.length > 0 || count === 0 || idle.includes(service) || isDropped(released)) return 'idle';
    if (await mayHaveFinished(released, services, cluster)) return 'idle';
    return { service, isMissing: true, problem: missingProblem(released, history) };
  };
  const verdicts = await all(services, judge);
  return {
    down: verdicts.filter((each) => typeof each === 'object'),
    idle: services.filter((_, index) => verdicts[index] === 'idle').map(({ service }) => service),
  };
}

/** The problems that no container shows. An unfinished change is reported by itself, and may have yet to create one. */
export async function missingProblems(cluster: Cluster, history?: History): Promise<Overview['problems']> {
  if (unfinishedProblems(cluster).length > 0) return [];
  try {
    const { down } = await compareWithRelease(cluster, history ?? (await History.read(cluster)));
    return down
      .filter(({ isMissing }) => isMissing)
      .map(({ service, problem }) => ({ node: service, problem }));
  } catch (error) {
    // Reading the history takes a container, which an engine with a full disk cannot create.
    if (!(error instanceof CliError && error.code === 'ENGINE_FAILED')) throw error;
    return [
      { node: cluster.name, problem: `it cannot be compared with its release, because ${error.message}` },
    ];
  }
}

/** @throws CliError `NODE_DOWN` if the name is that of a service that has lost its containers */
export async function rejectMissingService(cluster: Cluster, name: string): Promise<void> {
  if (allContainers(cluster).some(({ service, node }) => service === name || node === name)) return;
  const { down } = await compareWithRelease(cluster, await History.read(cluster));
  const missing = down.filter(({ service }) => service === name);
  if (missing.length > 0) throw downError(missing, `${name} is not running`);
}

export function downError(down: readonly DownService[], message: string): CliError {
  return new CliError('NODE_DOWN', message, { advice: down.map(downText) });
}

/** A command of an earlier version may have removed a service without a record. */
export function downText({ service, isMissing, problem }: DownService): Text {
  const removal = msg` If you no longer need it, run ${suggest(`down --service ${service}`)}.`;
  return msg`${service}: ${problem}.${isMissing ? removal : ''}`;
}

/** The release of `rollcall up` or of an image lists only what had containers, so it may lack a service of the file. */
function expectedServices({ current, lastFromFile }: History): ReleasedService[] {
  const fromFile = lastFromFile?.services.filter(({ spec }) => spec.isFromFile) ?? [];
  return [
    ...new Map([...fromFile, ...(current?.services ?? [])].map((each) => [each.service, each])).values(),
  ];
}

/** Undefined if the container has started or finished since it was listed. */
async function stoppedProblem(container: FoundContainer, cluster: Cluster): Promise<Text | undefined> {
  if (isLeftStopped(container, cluster)) return unfinishedProblems(cluster)[0]?.problem;
  return await describeProblem(cluster.engine, container, undefined);
}

function missingProblem({ spec }: ReleasedService, { current }: History): Text {
  const command = spec.isFromFile ? 'deploy' : `rollback ${current?.number}`;
  return msg`it is part of the app, but has no container; create it with ${suggest(command)}`;
}

/** A script may finish after the last command, and a prune then leaves no trace of how it exited. */
async function mayHaveFinished(
  { service, role, spec, image = spec.image }: ReleasedService,
  services: readonly ReleasedService[],
  { engine }: Cluster,
): Promise<boolean> {
  const isNeeded = services.some(({ dependsOn = [] }) => dependsOn.some((each) => each.service === service));
  const hasData = Object.keys(dataVolumes(spec)).length > 0;
  if (role !== 'plain' || !allowsFinishing(spec) || isNeeded || hasData) return false;
  const { config } = (await engine.finishedImage(image)) ?? {};
  return config !== undefined && !runsImageServer(spec, config, []);
}
