/** Generates histories, and checks the recovery from each. */
import { FLAWS } from './apps.ts';
import { checkDeploy, checkPsAndRollback, oncePerState } from './recovery.ts';
import { isRead, type Simulation, type Step } from './simulation.ts';

/** A killed command does nothing more, so one run with a copy of the host at each call covers all kills and reboots. */
export async function crashesOf<S extends Pick<Simulation, 'run' | 'strike'> & { fork(): S }>(
  simulation: S,
  step: Step,
) {
  const crashes: S[] = [];
  const onCall = (name: string, after: number) => {
    for (const kind of ['kill', 'reboot'] as const) {
      const crash = simulation.fork();
      crash.strike({ kind, after }, name);
      crashes.push(crash);
    }
  };
  const { calls } = await simulation.run({ ...step, onCall });
  return { histories: [...crashes, simulation], calls };
}

/**
 * Yields what a command leaves after Ctrl-C, and after a kill: at once, after a reboot, after a container prune, and
 * after the programs that it has started are done.
 *
 * @param stride 1 interrupts it at every call that may change the host, 2 at every second one, and so on
 */
export async function* interruptionsOf<S extends Omit<Simulation, 'fork'> & { fork(): S }>(
  start: S,
  line: string,
  stride: number,
): AsyncGenerator<S> {
  const { histories, calls } = await crashesOf(start.fork(), { line });
  const points = calls.flatMap((name, index) => (isRead(name) ? [] : index));
  for (const at of points.filter((_, index) => index % stride === Math.floor(stride / 2))) {
    const [killed, rebooted] = histories.slice(2 * at) as [S, S];
    const [pruned, waited, canceled] = [killed.fork(), killed.fork(), start.fork()];
    pruned.pruneContainers();
    waited.wait(60);
    const terminal = new AbortController();
    const onCall = (name: string, index: number) => {
      if (index !== at) return;
      canceled.transcript += `* Ctrl-C at call ${at} (${name})\n`;
      terminal.abort();
    };
    await canceled.run({ line, signal: terminal.signal, onCall });
    yield* [killed, rebooted, pruned, waited, canceled];
  }
  yield* histories.slice(-1);
}

/** Explores the histories of one app. */
export class Explorer {
  histories = 0;
  /** The distinct states that they have left. */
  states = 0;

  /** Injects each kind of fault into each engine call of a command. */
  async everyFault(start: Simulation, line: string): Promise<void> {
    const calls = await this.everyCrash(start.fork(), { line });
    for (let after = 0; after < calls; after += 1) {
      for (const kind of ['failure', 'lost reply'] as const) {
        const simulation = start.fork();
        await simulation.run({ line, fault: { kind, after } });
        await this.recover(simulation);
      }
    }
  }

  /** @returns the number of calls */
  async everyCrash(simulation: Simulation, step: Step): Promise<number> {
    const { histories, calls } = await crashesOf(simulation, step);
    for (const each of histories) await this.recover(each);
    return calls.length;
  }

  /** Ends a history with `ps`, with `rollback` and with `deploy`, each on a copy of its state. */
  async recover(simulation: Simulation): Promise<void> {
    this.histories += 1;
    const version = FLAWS.includes(simulation.version) ? '3' : simulation.version;
    await oncePerState(`recovery ${version}`, simulation, async () => {
      this.states += 1;
      await checkPsAndRollback(simulation.fork());
      await checkDeploy(simulation.fork(), version);
    });
  }
}
