import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import type { CheckResult, Probe } from '@rollcall/backend';

/** An image's HEALTHCHECK, as `rollcall wrap` records it. */
export interface HealthCommand {
  readonly command: readonly string[];
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** This many consecutive failures take a ready app out of rotation. */
  readonly retries: number;
}

/** A starting app is checked at a shorter interval, like the start interval in Docker 25 and later. */
const WHILE_STARTING_MS = 500;

/** Gives a command the container's own environment and working directory. */
const IN_CONTAINER = '/opt/rollcall/bin/in-container';

export function readHealthCommand(path: string): HealthCommand | undefined {
  return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : undefined;
}

/**
 * Runs the image's HEALTHCHECK command at the image's interval, and returns the cached result in between.
 *
 * @param run resolves if the command exits with 0
 */
export function healthProbe(
  { command, intervalMs, timeoutMs, retries }: HealthCommand,
  run: (
    command: readonly string[],
    options: { timeout: number; signal: AbortSignal },
  ) => Promise<unknown> = runInContainer,
): Probe {
  let last: CheckResult | undefined;
  let failures = 0;
  let nextAt = 0;
  return async (signal, app) => {
    // That pass was for a process that has since stopped serving.
    if (last?.passed && app?.isReady === false) last = undefined;
    if (last && performance.now() < nextAt) return last;
    const result = await run(command, { timeout: timeoutMs, signal }).then(
      (): CheckResult => ({ passed: true }),
      (error): CheckResult => ({ passed: false, problem: problemOf(error), refused: true }),
    );
    failures = result.passed ? 0 : failures + 1;
    if (!last?.passed || result.passed || failures >= retries) last = result;
    nextAt = performance.now() + (last.passed ? intervalMs : WHILE_STARTING_MS);
    return last;
  };
}

async function runInContainer(
  command: readonly string[],
  options: { timeout: number; signal: AbortSignal },
): Promise<unknown> {
  return await promisify(execFile)(IN_CONTAINER, ['--', ...command], { ...options, killSignal: 'SIGKILL' });
}

function problemOf(error: {
  readonly stdout?: string;
  readonly stderr?: string;
  readonly code?: unknown;
}): string {
  const line = `${error.stdout ?? ''}\n${error.stderr ?? ''}`.trim().split('\n').at(-1);
  return `the image's HEALTHCHECK failed: ${line || `exit code ${error.code ?? 'none (timed out)'}`}`;
}
