import { SupervisionError } from './errors.ts';

/**
 * The words of a command, or the environment variable of the container that has a command line when the service starts, which is
 * split as `xargs` does it. Where the variable is unset or blank, the words are those in `file`, each ended by a NUL, or without
 * that file `default`. With no words at all the container ends as badly configured.
 */
export type Command =
  | readonly string[]
  | { readonly variable: string; readonly file?: string; readonly default: readonly string[] };

/**
 * When the service is ready: it writes a newline to a file descriptor, or a command that is run every `everyMs` exits with 0.
 * The output of a check is dropped; one that takes longer than 5 s has failed.
 */
export type Readiness =
  | { readonly by: 'notification'; readonly fd: number }
  | { readonly by: 'check'; readonly command: readonly string[]; readonly everyMs: number };

export type StopSignal = 'SIGTERM' | 'SIGINT' | 'SIGQUIT' | 'SIGUSR1';

/**
 * ms, or a number of seconds that is read from a variable at the stop, where a unit may follow it: `90s`, `2m`, `1h`.
 * `defaultSeconds` is for any other text.
 */
export type StopLimit =
  | number
  | { readonly secondsVariable: string; readonly defaultSeconds: number; readonly extraMs: number };

export interface Stop {
  /** Default SIGTERM. */
  readonly signal?: StopSignal;
  /** After this time the service's process group is killed, unless it has overtime. Default 3,000 ms. */
  readonly limitMs?: StopLimit;
  /**
   * For a service that may use all of its limit for its work: then the next order begins, and the service has this time alongside it
   * to end, before it is killed.
   */
  readonly overtimeMs?: StopLimit;
  /**
   * Services stop in ascending order, those of the same order together. Default 2, which leaves room for services that have to
   * stop first. `last`: after all others, while their last lines are still on the way, in the time that the container has left.
   */
  readonly order?: number | 'last';
}

/**
 * A service that died `deaths` times within `withinSeconds` is restarted only after `forSeconds`, or after up to eight times
 * that when it keeps dying.
 */
export interface Backoff {
  readonly deaths: number;
  readonly withinSeconds: number;
  readonly forSeconds: number;
}

/** The number in a variable, or where that is unset or empty, the default. Any other text means that there is no port. */
export interface Port {
  readonly variable: string;
  readonly default: number;
}

/** A process that s6 keeps running. */
export interface Service {
  /** Lower-case letters, digits and `-`, at most 32, a letter first. */
  readonly name: string;
  readonly command: Command;
  /** In addition to the container's own environment. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Absolute. Default: the container's own working directory. */
  readonly directory?: string;
  /** Default: a service is ready as soon as it is up. */
  readonly readiness?: Readiness;
  readonly stop?: Stop;
  /** A service that ends is restarted at once, or 1 s after its start if it ended before. */
  readonly restart?: {
    readonly backoff?: Backoff;
    /** @deprecated Use `backoff`. */
    readonly hold?: Backoff;
  };
  /** A user's app gets its port as PORT, unless the container has that variable. */
  readonly port?: Port;
  /**
   * How the lines of stdout and stderr go to the container's stdout: with `NAME: ` before each (default), or unchanged, for a
   * service that logs JSON with its name. `mixed` is for one that only logs some lines of JSON, for tools: these stay unchanged. `collector` is the service that reads the lines of all others where they are collected
   * (see `collectLines`); its own output is the container's.
   *
   * `app` is for a user's app: its lines go to stdout unchanged, and those of all other services to stderr.
   */
  readonly log?: 'prefixed' | 'mixed' | 'json' | 'app' | 'collector';
  /** Runs only in a container that collects lines: see `collectLines`. */
  readonly optional?: boolean;
  /** Starts only at `Supervisor.begin`. */
  readonly waits?: boolean;
  /** A part of the node itself: what the container's environment has for the app's loader or Node does not reach it. */
  readonly isNodePart?: boolean;
}

export function backoffOf({ restart }: Service): Backoff | undefined {
  return restart?.backoff ?? restart?.hold;
}

/** A file in the directory of a service that still waits: s6 knows which services are down, but not why. */
export const WAITS = 'data/waits';

/**
 * Checks a service and returns it.
 *
 * @throws SupervisionError `SERVICE_INVALID`, naming the service, the field and what is allowed
 */
export function defineService(service: Service): Service {
  const problem = problemsOf(service).next().value;
  if (problem === undefined) return service;
  throw new SupervisionError('SERVICE_INVALID', `Service ${JSON.stringify(service.name)}: ${problem}`);
}

const serviceName = /^[a-z][a-z0-9-]{0,31}$/;
const variableName = /^[A-Za-z_][A-Za-z0-9_]*$/;

function* problemsOf(service: Service): Generator<string, undefined> {
  if (!serviceName.test(service.name)) {
    yield 'name must be at most 32 lower-case letters, digits and "-", starting with a letter';
  }
  if ('variable' in service.command) {
    if (!variableName.test(service.command.variable)) yield 'command.variable must name a variable';
    const { default: words, file } = service.command;
    // With a file there need not be another default.
    if (!isCommand(words) && (file === undefined || words.length > 0)) yield `command.default ${commandRule}`;
  } else if (!isCommand(service.command)) yield `command ${commandRule}`;

  for (const [name, value] of Object.entries(service.environment ?? {})) {
    if (!variableName.test(name)) yield `environment: ${JSON.stringify(name)} is not a valid variable name`;
    if (value.includes('\0')) yield `environment.${name} must not contain a NUL character`;
  }
  if (service.directory !== undefined && !/^\/[^\0]*$/.test(service.directory)) {
    yield 'directory must be an absolute path';
  }
  if (service.port && !variableName.test(service.port.variable)) yield 'port.variable must name a variable';
  if (service.port && !isWhole(service.port.default, 1, 65_535)) yield 'port.default must be from 1 to 65535';
  yield* readinessProblems(service.readiness);
  yield* stopProblems(service.stop);
  const backoff = backoffOf(service);
  // The limit of s6's max-death-tally.
  if (backoff && !isWhole(backoff.deaths, 1, 4096)) yield 'restart.backoff.deaths must be from 1 to 4096';
  if (backoff && !isWhole(backoff.withinSeconds, 1))
    yield 'restart.backoff.withinSeconds must be an integer of at least 1';
  if (backoff && !isWhole(backoff.forSeconds, 1))
    yield 'restart.backoff.forSeconds must be an integer of at least 1';
}

function* readinessProblems(readiness: Readiness | undefined): Generator<string, undefined> {
  if (readiness?.by === 'notification' && !isWhole(readiness.fd, 3, 255)) {
    yield 'readiness.fd must be from 3 to 255: 0, 1 and 2 are stdin, stdout and stderr';
  }
  if (readiness?.by === 'check') {
    if (!isCommand(readiness.command)) yield `readiness.command ${commandRule}`;
    if (!isWhole(readiness.everyMs, 10)) yield 'readiness.everyMs must be an integer of at least 10';
  }
}

function* stopProblems({ limitMs, overtimeMs, order }: Stop = {}): Generator<string, undefined> {
  if (order !== undefined && order !== 'last' && !isWhole(order, 0)) {
    yield 'stop.order must be a non-negative integer or "last"';
  }
  if (order === 'last' && overtimeMs !== undefined) yield 'stop.overtimeMs needs an order other than "last"';
  yield* limitProblems('stop.limitMs', limitMs);
  yield* limitProblems('stop.overtimeMs', overtimeMs);
}

function* limitProblems(field: string, limit: StopLimit | undefined): Generator<string, undefined> {
  if (typeof limit === 'number') {
    if (!isWhole(limit, 1)) yield `${field} must be an integer of at least 1`;
  } else if (limit) {
    if (!variableName.test(limit.secondsVariable)) yield `${field}.secondsVariable must name a variable`;
    if (!isWhole(limit.defaultSeconds, 0)) yield `${field}.defaultSeconds must be a non-negative integer`;
    // For s6, 0 is no limit.
    if (!isWhole(limit.extraMs, 1, 999)) yield `${field}.extraMs must be an integer from 1 to 999`;
  }
}

const commandRule = 'must have a non-empty first word and no NUL characters';

function isCommand(words: readonly string[]): boolean {
  return Boolean(words[0]) && words.every((word) => !word.includes('\0'));
}

function isWhole(value: number, min: number, max = Number.MAX_SAFE_INTEGER): boolean {
  return Number.isSafeInteger(value) && value >= min && value <= max;
}
