/** Invariants 5 to 7: what `deploy`, `rollback` and `ps` make of the state that a history has left. */
import { createHash } from 'node:crypto';
import { CLUSTER, FLAWS } from './apps.ts';
import {
  appContainers,
  deviations,
  fingerprint,
  isMixed,
  storedRelease,
  type Versions,
  versionsOf,
} from './invariants.ts';
import { serviceOf } from './memory-nodes.ts';
import type { Simulation } from './simulation.ts';

const passed = new Set<string>();

/** Skips a check that has passed for an equal state. Most engine calls change nothing, and most recoveries end alike. */
export async function oncePerState(
  name: string,
  simulation: Simulation,
  check: () => Promise<void>,
): Promise<void> {
  const state = [name, JSON.stringify(simulation.app('1')), fingerprint(simulation.host)].join();
  const key = createHash('sha1').update(state).digest('base64');
  if (passed.has(key)) return;
  await check();
  passed.add(key);
}

/** The commands that `ps` suggests; undefined if it reports no problem. */
export async function suggestions(simulation: Simulation): Promise<string[] | undefined> {
  const { problems } = JSON.parse((await simulation.succeed('ps --json')).stdout);
  const text = problems.map((each: object) => `${Object.values(each).join(': ')}\n`).join('');
  simulation.transcript += text;
  return text ? [...new Set<string>(text.match(/(?<=`(?:npx )?rollcall )[^`]+/g))] : undefined;
}

function committed({ host }: Simulation, number?: number): Versions | undefined {
  const release = storedRelease(host, number);
  return release && versionsOf(release, host);
}

/** A flaw can be committed if there was no working node to compare it with. No command can repair that release. */
const isFlawed = (versions: Versions) => Object.values(versions).some((each) => FLAWS.includes(each ?? ''));

/** @throws Error unless the app runs these versions, they are committed, and `ps` agrees */
export async function requireWhole(
  simulation: Simulation,
  promise: string,
  versions?: Versions,
): Promise<void> {
  const [deviation] = [versions ?? [], committed(simulation) ?? {}]
    .flat()
    .flatMap((each) => deviations(simulation.host, each));
  if (deviation) throw simulation.error(`${promise}, but ${deviation}`);
  await oncePerState('ps', simulation, async () => {
    if (await suggestions(simulation)) throw simulation.error(`${promise}, but ps reports a problem`);
  });
}

export async function checkDeploy(simulation: Simulation, version: string): Promise<void> {
  const services = Object.entries(simulation.app(version));
  await simulation.succeed(`deploy ${version}`);
  const versions = services.map(([name, { environment }]) => [name, environment?.['VERSION'] ?? version]);
  await requireWhole(simulation, '5: deploy reaches the file', Object.fromEntries(versions));
  for (const [name, { deploy }] of services) {
    const nodes = appContainers(simulation.host).filter((each) => serviceOf(each) === name);
    if (nodes.filter(({ state }) => state === 'running').length !== (deploy?.replicas ?? 1))
      throw simulation.error(`5: ${name} has the wrong number of nodes`);
  }
  await oncePerState(`plan ${version}`, simulation, async () => {
    const { changes, stdout } = await simulation.succeed('deploy');
    if (changes > 0 || !/no changes/i.test(stdout)) throw simulation.error('5: the next plan is not empty');
  });
}

/** @param isSuggested by `ps`, in which case it must only revert the unfinished change */
async function checkRollback(simulation: Simulation, isSuggested: boolean): Promise<void> {
  const current = storedRelease(simulation.host);
  if (!current && isSuggested) throw simulation.error('7: ps suggests a rollback, but there is no release');
  if (!current) return;
  const pending = simulation.host.find(`rollcall.pending.${CLUSTER}`)?.labels['rollcall.pending'];
  const isUnfinished =
    (pending ? Number(pending) === current.number : isSuggested) ||
    isMixed(simulation.host, committed(simulation) ?? {});
  const target = committed(simulation, isUnfinished ? current.number : (current.previous ?? 0));
  if (!target || isFlawed(target)) return;
  await simulation.succeed('rollback');
  await requireWhole(simulation, '6: rollback reaches the last committed release', target);
}

/** Runs each command that `ps` suggests, and a rollback, on a copy. */
export async function checkPsAndRollback(simulation: Simulation): Promise<void> {
  const versions = committed(simulation);
  const lines = await suggestions(simulation);
  await checkRollback(simulation.fork(), lines?.includes('rollback') === true);
  if (versions && isFlawed(versions)) return;
  const [deviation] = deviations(simulation.host, versions ?? {});
  if (deviation && !lines?.length) throw simulation.error(`7: ps suggests nothing, but ${deviation}`);
  for (const line of lines?.filter((each) => each !== 'rollback') ?? []) {
    const following = simulation.fork();
    await following.succeed(line);
    if (lines?.length === 1) await requireWhole(following, '7: the command that ps suggests works');
  }
}
