import { mkdir, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { SupervisionError } from './errors.ts';
import { FINISH_TIMEOUT_MS, finishScript } from './finish.ts';
import { LINES, logScript, type Output, outputBeside } from './log.ts';
import { checkScript, runScript } from './run.ts';
import { backoffOf, ON_DEMAND, type Service, WAITS } from './service.ts';
import { containerScripts, stopScripts } from './stop-sequence.ts';
import { checkStopTime } from './stop-time.ts';

export interface ScandirFile {
  readonly content: string;
  /** Permissions, such as 0o755. */
  readonly mode: number;
}

/** The files of a scan directory, keyed by relative path. */
export type Scandir = ReadonlyMap<string, ScandirFile>;

/**
 * Writes the scan directory for these services, replacing any existing one.
 *
 * @param dir absolute path
 * @throws SupervisionError `SERVICE_REPEATED`, `STOP_TOO_LONG`, `SCANDIR_NOT_WRITTEN`
 */
export async function compileScandir(services: readonly Service[], dir: string): Promise<void> {
  const files = compile(services);
  try {
    await rm(dir, { recursive: true, force: true });
    for (const [path, { content, mode }] of files) {
      await mkdir(dirname(join(dir, path)), { recursive: true });
      await writeFile(join(dir, path), content, { mode });
    }
  } catch (cause) {
    throw new SupervisionError('SCANDIR_NOT_WRITTEN', `The scan directory ${dir} could not be written`, {
      cause,
    });
  }
}

/**
 * Generates a scan directory (https://skarnet.org/software/s6/scandir.html) with one service directory
 * (https://skarnet.org/software/s6/servicedir.html) per service.
 *
 * s6 writes to the directories but never modifies these files. The result is relocatable.
 *
 * @throws SupervisionError `SERVICE_REPEATED`, `STOP_TOO_LONG`
 */
export function compile(services: readonly Service[]): Scandir {
  const names = services.map(({ name }) => name);
  const repeated = names.find((name, index) => names.indexOf(name) !== index);
  if (repeated !== undefined) {
    throw new SupervisionError('SERVICE_REPEATED', `Two services are named ${repeated}`);
  }
  checkStopTime(services);
  return new Map([
    ...services.flatMap((service) =>
      Object.entries(serviceDirectory(service, services)).map(([path, file]): [string, ScandirFile] => [
        `${service.optional ? `${OPTIONAL}/` : ''}${service.name}/${path}`,
        file,
      ]),
    ),
    ...Object.entries(containerScripts(services)).map(([name, content]): [string, ScandirFile] => [
      `.s6-svscan/${name}`,
      script(content),
    ]),
  ]);
}

function serviceDirectory(service: Service, all: readonly Service[]): Record<string, ScandirFile> {
  const { readiness, stop } = service;
  const backoff = backoffOf(service);
  return {
    ...outputFiles(service, all),
    ...(service.waits && { down: setting(''), [WAITS]: setting('') }),
    ...(service.onDemand && { down: setting(''), [ON_DEMAND]: setting('') }),
    'down-signal': setting(stop?.signal ?? 'SIGTERM'),
    ...Object.fromEntries(Object.entries(stopScripts(service)).map(([path, text]) => [path, script(text)])),
    'timeout-finish': setting(FINISH_TIMEOUT_MS),
    ...(readiness?.by === 'check' && { 'data/check': script(checkScript(service, readiness.command)) }),
    ...(readiness && { 'notification-fd': setting(readiness.by === 'check' ? CHECK_FD : readiness.fd) }),
    ...(backoff && {
      'max-death-tally': setting(backoff.deaths),
      'data/backoff-seconds': setting(backoff.forSeconds),
    }),
  };
}

/** The scripts that produce output: `run`, its logger, and `finish`, which logs the service's exit. */
function outputFiles(service: Service, all: readonly Service[]): Record<string, ScandirFile> {
  const { log = 'prefixed' } = service;
  const others = outputBeside(all);
  const toOthers = others === 'stderr' ? 'fdmove -c 1 2 ' : '';
  const logger = script(logScript(service, others));
  const run = (output: Output) => script(runScript(service, output));
  const finish = (redirect: string) => script(finishScript(service, redirect));
  if (log === 'prefixed' || log === 'mixed')
    return { run: run('stdout'), finish: finish(''), 'log/run': logger };
  if (log === 'collector') {
    return { run: run(others === 'stdout' ? 'stdout' : 'both'), finish: finish(toOthers) };
  }
  // `json` and `app` services have a logger only when log collection is enabled.
  const own = { run: run(log === 'app' ? 'stdout' : others), finish: finish(toOthers) };
  const reporter = all.find((each) => each.log === 'json')?.name;
  const redirect = log === 'app' && reporter !== undefined ? `redirfd -w 1 ../${reporter}/${LINES} ` : '';
  const collected = { 'log/run': logger, run: run('stdout'), finish: finish(redirect) };
  const optional = Object.entries(collected).map(([path, file]) => [`${OPTIONAL}/${path}`, file]);
  return { ...own, ...Object.fromEntries(optional) };
}

/**
 * A subdirectory of the scan directory or a service directory. s6 ignores its contents until `collectLines`
 * moves them into place.
 */
export const OPTIONAL = '.optional';

/** Any file descriptor that the service does not use: s6-notifyoncheck closes it for the service. */
const CHECK_FD = 3;

const script = (content: string): ScandirFile => ({ content, mode: 0o755 });
const setting = (value: string | number): ScandirFile => ({ content: `${value}\n`, mode: 0o644 });
