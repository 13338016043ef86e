/** The file from which a node reads its app's health command: see @rollcall/app-handler. */

import type { Spec } from '../model/container.ts';
import type { ExtraSettings } from '../model/extra-settings.ts';
import type { Healthcheck } from '../model/image-config.ts';

export const HEALTH_FILE = 'opt/rollcall/app/health.json';

/** Docker's defaults for the options that a HEALTHCHECK omits. */
const DEFAULT_HEALTH = { intervalMs: 30_000, timeoutMs: 30_000, retries: 3 };
const DEFAULT_SHELL = ['/bin/sh', '-c'];

/** The content of the file; undefined without a health command. */
export function healthText(
  health: Healthcheck | null | undefined,
  shell?: readonly string[] | null,
): string | undefined {
  const content = healthCommand(health, shell);
  return content && `${JSON.stringify(content)}\n`;
}

/** A health check with Docker's defaults applied; undefined without a command. */
export function healthCommand(health: Healthcheck | null | undefined, shell?: readonly string[] | null) {
  const { Test, Interval, Timeout, Retries } = health ?? {};
  const [kind, ...words] = Test ?? [];
  if (kind !== 'CMD' && kind !== 'CMD-SHELL') return undefined;
  return {
    command: kind === 'CMD' ? words : [...(shell ?? DEFAULT_SHELL), ...words],
    intervalMs: Interval ? Interval / 1e6 : DEFAULT_HEALTH.intervalMs,
    timeoutMs: Timeout ? Timeout / 1e6 : DEFAULT_HEALTH.timeoutMs,
    retries: Retries || DEFAULT_HEALTH.retries,
  };
}

/** Whether a health command is Rollcall's own, which only repeats the node's status. */
export function isOwnCheck(command: readonly string[]): boolean {
  return command.some((word) => word.includes('/opt/rollcall/'));
}

/**
 * Returns the health file for a node whose `healthcheck` replaces or disables its image's. The file cannot be
 * copied into a read-only root filesystem.
 */
export function healthOverride({ extras, readOnly }: Spec) {
  if (!extras?.healthcheck?.test || readOnly) return undefined;
  const content = healthText(healthOptions(extras.healthcheck)) ?? 'null\n';
  return { path: `/${HEALTH_FILE}`, content, mode: 0o444, owner: 0 };
}

const NS_PER_MS = 1e6;

/** The engine uses the image's value for options that are 0 and for an empty test. */
export function healthOptions(health: NonNullable<ExtraSettings['healthcheck']>) {
  const {
    test = [],
    intervalMs = 0,
    timeoutMs = 0,
    startPeriodMs = 0,
    startIntervalMs = 0,
    retries = 0,
  } = health;
  return {
    Test: test,
    Interval: intervalMs * NS_PER_MS,
    Timeout: timeoutMs * NS_PER_MS,
    StartPeriod: startPeriodMs * NS_PER_MS,
    StartInterval: startIntervalMs * NS_PER_MS,
    Retries: retries,
  };
}
