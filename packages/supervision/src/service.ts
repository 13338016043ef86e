import { SupervisionError } from './errors.ts';

/**
 * An argument list, or an environment variable that holds a command line. The variable is read when the
 * service starts and is split as by `xargs`. If it is unset or blank, the NUL-terminated arguments in `file`
 * are used, or `default` if that file does not exist. If the command is empty, the container exits with a
 * configuration error.
 */
export type Command =
  | readonly string[]
  | { readonly variable: string; readonly file?: string; readonly default: readonly string[] };

/**
 * How a service signals readiness: it writes a newline to a file descriptor, or a command that runs every
 * `everyMs` exits with 0. A check's output is discarded, and it times out after 5 s.
 */
export type Readiness =
  | { readonly by: 'notification'; readonly fd: number }
  | { readonly by: 'check'; readonly command: readonly string[]; readonly everyMs: number };

export type StopSignal = 'SIGTERM' | 'SIGINT' | 'SIGQUIT' | 'SIGUSR1';

/**
 * A timeout in ms, or one in seconds that is read from a variable when the service stops. The variable may
 * have a unit: `90s`, `2m`, `1h`. `defaultSeconds` applies if it is unset or invalid.
 */
export type StopLimit =
  | number
  | { readonly secondsVariable: string; readonly defaultSeconds: number; readonly extraMs: number };

export interface Stop {
  /** Default SIGTERM. */
  readonly signal?: StopSignal;
  /**
   * The stop timeout, after which the process group is killed unless `overtimeMs` is set. Default: 3,000 ms.
   */
  readonly limitMs?: StopLimit;
  /**
   * A grace period for a service whose work may take its entire stop timeout. After that timeout, the
   * services of the next order begin to stop, and this service has this much longer to exit before it is
   * killed.
   */
  readonly overtimeMs?: StopLimit;
  /**
   * Services stop in ascending order, and those with the same order stop in parallel. The default is 2, which
   * leaves room for services that must stop first. `last` services stop after all others, in the container's
   * remaining time, while the final log lines are still arriving.
   */
  readonly order?: number | 'last';
  /**
   * An absolute path. While this file exists, a stop waits for the service without sending the signal. The process that
   * created the file removes it when it is prepared, and calls `Supervisor.down`.
   */
  readonly deferredBy?: string;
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

/** A port read from a variable, with a default if it is unset or empty. An invalid value means no port. */
export interface Port {
  readonly variable: string;
  readonly default: number;
}

/** A process that s6 keeps running. */
export interface Service {
  /** At most 32 lower-case letters, digits and `-`, starting with a letter. */
  readonly name: string;
  readonly command: Command;
  /** Variables to add to the container's environment. */
  readonly environment?: Readonly<Record<string, string>>;
  /** The working directory, as an absolute path. Default: the container's working directory. */
  readonly directory?: string;
  /** Default: a service is ready as soon as it is up. */
  readonly readiness?: Readiness;
  readonly stop?: Stop;
  /** A service that exits is restarted immediately, but no sooner than 1 s after its last start. */
  readonly restart?: {
    readonly backoff?: Backoff;
    /** @deprecated Use `backoff`. */
    readonly hold?: Backoff;
  };
  /** Passed to the user's app as PORT, unless the container already sets that variable. */
  readonly port?: Port;
  /**
   * How the service's stdout and stderr reach the container's log:
   *
   * - `prefixed` (default): each line is prefixed with `NAME: `.
   * - `json`: lines are unchanged, for a service that logs JSON that includes its name.
   * - `mixed`: JSON lines, which tools parse, are unchanged; other lines are prefixed.
   * - `app`: for the user's app. Its lines go to stdout unchanged, and all other services log to stderr.
   * - `collector`: reads the other services' output (see `collectLines`) and writes directly to the log.
   */
  readonly log?: 'prefixed' | 'mixed' | 'json' | 'app' | 'collector';
  /** The service runs only when log collection is enabled. See `collectLines`. */
  readonly optional?: boolean;
  /** The service stays down until `Supervisor.begin` is called. */
  readonly waits?: boolean;
  /** The service runs only between `Supervisor.up` and `down`. At other times, `statuses` omits it. */
  readonly onDemand?: boolean;
  /**
   * The service belongs to the node itself, so it does not inherit the app's dynamic loader or Node.js
   * variables.
   */
  readonly isNodePart?: boolean;
}

export function backoffOf({ restart }: Service): Backoff | undefined {
  return restart?.backoff ?? restart?.hold;
}

/** Marks a service that is waiting for `Supervisor.begin`. s6 records that a service is down, but not why. */
export const WAITS = 'data/waits';
export const ON_DEMAND = 'data/on-demand';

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
const absolutePath = /^\/[^\0]*$/;
const variableName = /^[A-Za-z_][A-Za-z0-9_]*$/;

function* problemsOf(service: Service): Generator<string, undefined> {
  if (!serviceName.test(service.name)) {
    yield 'name must be at most 32 lower-case letters, digits and "-", starting with a letter';
  }
  if ('variable' in service.command) {
    if (!variableName.test(service.command.variable)) yield 'command.variable must name a variable';
    const { default: words, file } = service.command;
    // The default may be empty if a file is specified.
    if (!isCommand(words) && (file === undefined || words.length > 0)) yield `command.default ${commandRule}`;
  } else if (!isCommand(service.command)) yield `command ${commandRule}`;

  for (const [name, value] of Object.entries(service.environment ?? {})) {
    if (!variableName.test(name)) yield `environment: ${JSON.stringify(name)} is not a valid variable name`;
    if (value.includes('\0')) yield `environment.${name} must not contain a NUL character`;
  }
  if (service.directory !== undefined && !absolutePath.test(service.directory)) {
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

function* stopProblems({ limitMs, overtimeMs, order, deferredBy }: Stop = {}): Generator<string, undefined> {
  if (order !== undefined && order !== 'last' && !isWhole(order, 0)) {
    yield 'stop.order must be a non-negative integer or "last"';
  }
  if (order === 'last' && overtimeMs !== undefined) yield 'stop.overtimeMs needs an order other than "last"';
  if (deferredBy !== undefined && !absolutePath.test(deferredBy))
    yield 'stop.deferredBy must be an absolute path';
  yield* limitProblems('stop.limitMs', limitMs);
  yield* limitProblems('stop.overtimeMs', overtimeMs);
}

function* limitProblems(field: string, limit: StopLimit | undefined): Generator<string, undefined> {
  if (typeof limit === 'number') {
    if (!isWhole(limit, 1)) yield `${field} must be an integer of at least 1`;
  } else if (limit) {
    if (!variableName.test(limit.secondsVariable)) yield `${field}.secondsVariable must name a variable`;
    if (!isWhole(limit.defaultSeconds, 0)) yield `${field}.defaultSeconds must be a non-negative integer`;
    // s6 treats 0 as no timeout.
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
