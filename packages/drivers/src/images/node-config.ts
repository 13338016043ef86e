/** What makes a node of an app's image. A wrap builds it into an image, and a mounted runtime applies it to a container. */

import {
  commandOf,
  ENTRYPOINT_LABEL,
  entrypointOf,
  exposedPorts,
  healthText,
  type ImageConfig,
  variablesOf,
} from '@rollcall/deploy';

export const INIT = '/opt/rollcall/init';
export const PORT = 'ROLLCALL_PORT';
const SECOND_NS = 1e9;

/** The files of /opt/rollcall/app, from which the node starts its app: see @rollcall/app-handler. */
export function appFiles(config: ImageConfig): Record<string, string> {
  const health = healthText(config.Healthcheck, config.Shell);
  const nulTerminated = (words: readonly string[]) => words.map((word) => `${word}\0`).join('');
  return {
    command: nulTerminated(commandOf(config)),
    entrypoint: nulTerminated(entrypointOf(config)),
    ...(health && { 'health.json': health }),
  };
}

/** The only exposed port, unless the image sets the variable itself. */
export function impliedPort(config: ImageConfig): number | undefined {
  const ports = exposedPorts(config);
  return ports.length === 1 && !variablesOf(config)[PORT] ? ports[0] : undefined;
}

/** The settings that replace the image's. */
export function nodeSettings(config: ImageConfig) {
  return {
    Entrypoint: [INIT],
    Cmd: [],
    // This signal is for the container. The app receives the image's.
    StopSignal: 'SIGTERM',
    Healthcheck: {
      Test: ['CMD', '/opt/rollcall/healthcheck'],
      Interval: 30 * SECOND_NS,
      Timeout: 4 * SECOND_NS,
      Retries: 2,
      StartPeriod: config.Healthcheck?.StartPeriod ?? 0,
    },
    // Encoded, because a Dockerfile interprets quotes, backslashes and dollar signs.
    Labels: { [ENTRYPOINT_LABEL]: encodeURIComponent(JSON.stringify(entrypointOf(config))) },
  };
}
