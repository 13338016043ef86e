/**
 * `/init` runs this before any service starts if ROLLCALL_SYSLOG is set. It routes the output of all services
 * through log shipping, which sends a copy to the collector.
 */
import { writeSettings } from '@rollcall/log-shipping';
import { collectLines } from '@rollcall/supervision';
import { readConfig } from './config.ts';
import { EXIT_BAD_CONFIGURATION, logFatal } from './errors.ts';
import { LIVE_SCANDIR, LOG_BUFFER, LOG_SHIPPING_FILE, STOPPING_MARK } from './paths.ts';
import { loadRole } from './role.ts';
import { settings } from './settings.ts';
import { joinVariables } from './variable.ts';

/**
 * The container's stop timeout is 1 s longer than the node needs. Log shipping may use this part of that
 * second; the container needs the rest to exit.
 */
const RESERVE_MS = 400;

try {
  const role = await loadRole();
  const config = readConfig(process.env, joinVariables(settings, role.variables));
  if (config.syslog) {
    writeSettings(LOG_SHIPPING_FILE, {
      collector: config.syslog,
      framing: config.syslogFraming,
      node: config.node,
      folder: LOG_BUFFER,
      limitBytes: config.syslogBufferMb * 1e6,
      pipes: await collectLines(LIVE_SCANDIR),
      apps: role.services.filter(({ log }) => log === 'app').map(({ name }) => name),
      stop: { mark: STOPPING_MARK, budgetMs: (config.drainSeconds + config.stopSeconds) * 1000 + RESERVE_MS },
    });
  }
} catch (error) {
  logFatal('init', error as Error);
  process.exitCode = EXIT_BAD_CONFIGURATION;
}
