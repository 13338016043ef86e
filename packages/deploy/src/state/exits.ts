/** Reads the exits of a node's s6 services, and decides whether the node can still become ready. */
import { LIVE_SCANDIR, outOfMemoryText } from '@rollcall/handler';
import type { ContainerLife, Engine } from '../engine/engine.ts';
import { execProgram } from '../engine/exec-program.ts';
import type { FoundContainer } from '../model/container.ts';
import type { CliErrorCode } from '../model/errors.ts';
import { hasSchedule } from '../model/schedule.ts';
import { NO_PORT } from '../model/service-variables.ts';
import type { ReadStatus } from './node-status.ts';
import { outOfMemoryKills } from './out-of-memory.ts';

/** The recent exits of an s6 service. */
export interface Exits {
  readonly service: string;
  /** The number of consecutive exits. s6 remembers at most 100. */
  readonly count: number;
  /** The last exit, such as `exit code 127` or `signal SIGKILL`. */
  readonly how: string;
  /** The time of the last exit, in seconds on the node's clock. */
  readonly lastAt: number;
}

/** A service that ran for longer has worked, so its earlier exits do not count. */
const IN_A_ROW_S = 60;
/** TAI64N begins with seconds since 2^62 seconds before 1970: https://cr.yp.to/libtai/tai64.html */
const LINE = /^@40([0-9a-f]{14})[0-9a-f]{8} (exitcode|signal) (\S+)$/;

/** Parses the output of s6-svdt, which lists one exit per line, oldest first. Returns undefined if it is empty. */
export function parseExits(service: string, output: string): Exits | undefined {
  const exits = output.split('\n').flatMap((line) => {
    const [, at = '', kind, value] = LINE.exec(line) ?? [];
    if (kind === undefined) return [];
    return [
      { at: Number.parseInt(at, 16), how: kind === 'signal' ? `signal ${value}` : `exit code ${value}` },
    ];
  });
  const last = exits.at(-1);
  if (!last) return undefined;
  const first = exits.findLastIndex(({ at }, index) => at - (exits[index - 1]?.at ?? 0) > IN_A_ROW_S);
  return { service, count: exits.length - first, how: last.how, lastAt: last.at };
}

/** Reads the exits of every s6 service of a node that has ever exited. */
export async function readAllExits(
  engine: Engine,
  container: FoundContainer,
  { services = [] }: ReadStatus,
): Promise<Exits[]> {
  const all = await Promise.all(services.map(({ name }) => readExits(engine, container, name)));
  return all.flatMap((exits) => exits ?? []);
}

async function readExits(
  engine: Engine,
  { id, spec }: FoundContainer,
  service: string,
): Promise<Exits | undefined> {
  // The app of a job exits after every run.
  if (service === 'app' && hasSchedule(spec)) return undefined;
  const result = await execProgram(engine, id, 's6-svdt', [`${LIVE_SCANDIR}/${service}`]);
  return parseExits(service, result?.stdout ?? '');
}

/** Watches the s6 services of nodes. It queries a node only when a service is down or has restarted. */
export class ExitWatch {
  readonly #engine: Engine;
  readonly #known = new Map<string, { readonly since: number; readonly exits: Exits | undefined }>();
  /** The time of each service's last ignored exit. */
  readonly #ignored = new Map<string, number | undefined>();

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** Ignores all exits so far. */
  ignorePast({ id }: FoundContainer): void {
    for (const [key, { exits }] of this.#known) {
      if (key.startsWith(`${id} `)) this.#ignored.set(key, exits?.lastAt);
    }
  }

  /** Returns the exits that are not ignored. */
  async check(container: FoundContainer, status: ReadStatus | undefined): Promise<Exits[]> {
    const all = (status?.services ?? []).map(async ({ name, up, since }) => {
      const key = `${container.id} ${name}`;
      const known = this.#known.get(key);
      const isUnchanged = known ? known.since === since : up;
      const exits = isUnchanged ? known?.exits : await readExits(this.#engine, container, name);
      this.#known.set(key, { since, exits });
      return exits && exits.lastAt !== this.#ignored.get(key) ? [exits] : [];
    });
    return (await Promise.all(all)).flat();
  }
}

/** Why a node cannot become ready. */
export interface Fault {
  readonly code: Extract<CliErrorCode, 'NODE_DOWN' | 'NOT_READY'>;
  /** Completes a sentence that starts with the node's name. */
  readonly what: string;
  readonly advice: readonly string[];
}

/** An app may exit once or twice while its dependencies start. */
const EXITS_TO_GIVE_UP = 3;

/** Exit codes of the shell and of s6, not of the app. */
const CANNOT_START: Readonly<Record<string, string>> = {
  'exit code 126': 'Its command cannot be executed: check the mode of the file that ROLLCALL_COMMAND names.',
  'exit code 127': 'Its command is not in the image: check ROLLCALL_COMMAND.',
};

const MORE_MEMORY = 'Give it more memory (--memory, or mem_limit in Compose), or make the app use less.';

/**
 * The fault that keeps a node from becoming ready; undefined while it may still do so.
 *
 * @param exits the exits since the wait began
 * @param hasServed the node was ready before, so a single exit is enough
 */
export function findFault(
  status: ReadStatus | undefined,
  exits: readonly Exits[],
  hasServed: boolean,
): Fault | undefined {
  const fatal = exits.find(({ count, how }) => hasServed || count >= EXITS_TO_GIVE_UP || how in CANNOT_START);
  if (fatal) {
    const kills = outOfMemoryKills(status);
    const what = `failed: ${exitsText(fatal)}${kills ? `; ${outOfMemoryText(kills)}` : ''}`;
    const advice = [CANNOT_START[fatal.how] ?? [], kills ? MORE_MEMORY : []].flat();
    return { code: 'NODE_DOWN', what, advice };
  }
  // The node has checked its own sockets: waiting does not help.
  if (!status?.problem?.includes('localhost only')) return undefined;
  return { code: 'NOT_READY', what: `is unreachable: ${status.problem}`, advice: [] };
}

export function exitsText({ service, count, how }: Exits): string {
  const whose = service === 'app' ? 'its app' : `its s6 service ${service}`;
  return `${whose} exited with ${how}${timesText(count)}`;
}

/** Returns a suffix such as `, 3 times`, or an empty string for a single occurrence. */
export function timesText(count: number): string {
  return count > 1 ? `, ${count} times` : '';
}

/** A node exits with 70 if it had to kill its app, and any container with 137 if the engine killed it. */
const KILLED = [70, 137];

/** Describes a stop that exceeded the grace period, in words that follow the container's name. */
export function killedText(
  { role, spec }: FoundContainer,
  { exitCode, outOfMemory }: ContainerLife,
): string | undefined {
  if (!KILLED.includes(exitCode) || outOfMemory || role === 'balancer') return undefined;
  const variable =
    spec?.env['ROLLCALL_PORT'] === NO_PORT ? 'ROLLCALL_DRAIN_SECONDS' : 'ROLLCALL_STOP_SECONDS';
  const key = spec?.isFromFile ? 'stop_grace_period' : variable;
  return `did not exit in time and was killed, along with any job in progress. To allow more time, raise ${key}.`;
}
