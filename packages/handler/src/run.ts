import { setTimeout as pause } from 'node:timers/promises';
import { Supervisor } from '@rollcall/supervision';
import { readConfig } from './config.ts';
import { EXIT_BAD_CONFIGURATION, logFatal } from './errors.ts';
import type { Prepared } from './host-role.ts';
import { isPrepared, readNodeFile } from './node-file.ts';
import { LIVE_SCANDIR } from './paths.ts';
import { prepare } from './prepare.ts';
import { loadRole } from './role.ts';
import { settings } from './settings.ts';
import type { Signals } from './signals.ts';
import { joinVariables } from './variable.ts';

/** The default timeout of `docker stop`. */
const STOP_TIMEOUT_MS = 10_000;

/** Prepares the node unless an earlier handler has, and hosts the image's role until the process is asked to stop. */
export async function run(signals: Signals): Promise<void> {
  const services = new Supervisor(LIVE_SCANDIR);
  const prepared = await prepareOnce(signals).catch((error) => giveUp(error, services, signals));
  if (!prepared) return;
  // Start the services first, because clients are waiting for the app. The rest loads while it starts.
  await services.begin(prepared.role.oneShots?.(prepared.config));
  const { hostRole } = await import('./host-role.ts');
  await hostRole(prepared, services, signals);
}

async function prepareOnce(signals: Signals): Promise<Prepared> {
  const role = await loadRole();
  const config = readConfig(process.env, joinVariables(settings, role.variables));
  const known = readNodeFile();
  if (known) return { role, config, node: known };
  // Exit immediately on SIGTERM: there is nothing to drain yet, and `prepare` may wait for other nodes.
  signals.handle({ SIGTERM: () => process.exit() });
  const node = await prepare(config);
  signals.handle({});
  return { role, config, node };
}

/** Stops the container. If the node is already prepared, only the handler exits, and the next one retries. */
async function giveUp(error: Error, services: Supervisor, signals: Signals): Promise<void> {
  if (isPrepared()) {
    logFatal('handler', error);
    process.exit(1);
  }
  signals.handle({ SIGTERM: () => process.exit() });
  logFatal('handler', error);
  process.exitCode = EXIT_BAD_CONFIGURATION;
  try {
    await services.fail(EXIT_BAD_CONFIGURATION);
  } catch {
    // Without s6, the container exits with this process.
    return;
  }
  // Wait to be stopped with the other services. If the handler exited now, s6 would restart it.
  await pause(STOP_TIMEOUT_MS);
}
