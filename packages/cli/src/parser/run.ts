import {
  CliError,
  type Engine,
  Interruption,
  Message,
  msg,
  suggest,
  systemClock,
  type Text,
  within,
} from '@rollcall/deploy';
import { ClusterLock, cleanUpImages, WHOLE_SERVER } from '@rollcall/drivers';
import { type CommandHost, commandName } from '../commands/command.ts';
import type { Host } from '../host.ts';
import { TerminalProgress } from '../output/terminal-progress.ts';
import type { ParsedCommand } from './parse.ts';
import type { Suggestions } from './suggestions.ts';

/**
 * After an interruption, pending engine calls get this long to finish, so that the next command does not find a
 * container half replaced. A second Ctrl-C exits immediately.
 */
const SETTLE_MS = 10_000;

/**
 * Runs a command until it finishes or is interrupted. After a command that has locked a cluster, it cleans up the
 * cluster's images and releases the lock.
 *
 * @throws CliError also `INTERRUPTED`
 */
export async function runCommand(
  { command, values }: ParsedCommand,
  processHost: Host,
  suggestions: Suggestions,
): Promise<void> {
  const host = createCommandHost(processHost, suggestions);
  const { progress, clock } = host;
  const isDry = isDryRun(values);
  const changes = command.locks && !isDry;
  const lost = new AbortController();
  const signal = AbortSignal.any([host.signal, lost.signal]);
  let place: [engine: Engine, cluster: string] | undefined;
  let held: ClusterLock | undefined;
  const take = async (engine: Engine, name: string) => {
    const taken = await ClusterLock.take(engine, name, {
      command: commandName(command),
      progress,
      signal,
      clock,
    });
    taken.lost.addEventListener('abort', () => lost.abort(taken.lost.reason), { once: true });
    return taken;
  };
  const relock = async () => {
    if (place) held ??= await take(...place);
  };
  const lockServer: CommandHost['lockServer'] = async (action) => {
    const taken = place && (await take(place[0], WHOLE_SERVER));
    try {
      return await action();
    } finally {
      await taken?.release();
    }
  };
  const unlock: CommandHost['unlock'] = async (options) => {
    try {
      // An interrupted command may still be creating containers, or have lost the lock.
      if (options?.isFinal && changes && place && held && !signal.aborted)
        await cleanUpImages(...place, progress);
    } finally {
      const released = held;
      held = undefined;
      await released?.release();
    }
  };
  const lock: CommandHost['lock'] = async (engine, cluster, options) => {
    if (changes || options?.inDryRun) place = [engine, cluster];
    await relock();
    return changes;
  };
  const deferredImages = isDry ? new Map<string, string>() : undefined;
  const running = command.run(values, { ...host, signal, lock, unlock, relock, lockServer, deferredImages });
  try {
    await untilInterrupted(
      running,
      signal,
      changes ? interruptedChange : () => new CliError('INTERRUPTED', ''),
    );
  } catch (error) {
    if (!changes && !held) throw error;
    const settled = running.catch((late: unknown) => late);
    const outcome = await (command.revertsOnInterrupt ? settled : within(clock, SETTLE_MS, settled));
    throw outcome instanceof Interruption ? interruptedChange(outcome.message) : error;
  } finally {
    await unlock({ isFinal: true });
  }
}

function createCommandHost(
  host: Host,
  suggestions: Suggestions,
): Omit<CommandHost, 'lock' | 'unlock' | 'relock' | 'lockServer'> {
  const { stdout, stderr } = host;
  const render = (text: Text) => suggestions.render(text);
  // `value` is the result of `toJSON`, so a message is only recognizable in its parent.
  function replacer(this: Record<string, unknown>, key: string, value: unknown): unknown {
    return this[key] instanceof Message ? render(this[key]) : value;
  }
  return {
    ...host,
    clock: host.clock ?? systemClock,
    progress: new TerminalProgress(stderr, render),
    render,
    print: (text) => stdout.write(render(text)),
    printJson: (value) => stdout.write(`${JSON.stringify(value, replacer, 2)}\n`),
    useComposeProject: (name) => suggestions.useComposeProject(name),
  };
}

async function untilInterrupted(
  running: Promise<void>,
  signal: AbortSignal,
  interruption: () => CliError,
): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    running.then(resolve, reject);
    const interrupted = () => reject(signal.reason instanceof CliError ? signal.reason : interruption());
    if (signal.aborted) interrupted();
    else signal.addEventListener('abort', interrupted, { once: true });
  });
}

function isDryRun(values: object): boolean {
  return 'dry-run' in values && values['dry-run'] === true;
}

function interruptedChange(outcome = 'running containers are left as they are'): CliError {
  return new CliError('INTERRUPTED', `interrupted; ${outcome}`, {
    advice: msg`Check the cluster with ${suggest('ps')}. Run the same command again to resume.`,
  });
}
