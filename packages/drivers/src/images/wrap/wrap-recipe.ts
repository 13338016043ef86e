import {
  BACKUP_IMAGE,
  BACKUP_PROGRAM,
  ENTRYPOINT_LABEL,
  HEALTH_FILE,
  type LocalImage,
  type Recipe,
} from '@rollcall/deploy';
import { appFiles, nodeSettings } from '../node-config.ts';

const STOP_SIGNAL = 'opt/rollcall/scandir/app/down-signal';
/** The directories that rollcall/base needs to write to. In a database's image, only root can. */
const BASE_WRITES = 'opt/rollcall/writes/base';

/** Stands for the original image in a recipe. The build replaces it with a temporary tag. */
export const ORIGINAL_TAG = 'rollcall-finished';

/** The port that an app listens on, or `none` for a worker. */
export type AppPort = number | 'none';

/**
 * Returns a build that adds the runtime to an image and starts the app as the original does. With
 * `BACKUP_IMAGE` as the runtime, it starts a backup instead.
 *
 * It has no RUN step, because the image may not contain a shell.
 *
 * @param port the app's port; undefined if each container sets it
 */
export function createRecipe(image: LocalImage, runtime: string, port: AppPort | undefined): Recipe {
  const isBackup = runtime === BACKUP_IMAGE;
  const config = isBackup ? { Cmd: [BACKUP_PROGRAM, 'backup'], StopSignal: 'SIGTERM' } : image.config;
  const { 'health.json': health, ...commands } = appFiles(config);
  // The order is part of the digest by which an earlier result is found.
  const files = new Map([
    ...Object.entries(commands).map(([name, text]) => [`app/opt/rollcall/app/${name}`, text] as const),
    ...(config.StopSignal ? [[`app/${STOP_SIGNAL}`, `${signalForS6(config.StopSignal)}\n`] as const] : []),
    ...(health ? [[`app/${HEALTH_FILE}`, health] as const] : []),
    ...(isBackup ? [[`app/${BASE_WRITES}`, ''] as const] : []),
  ]);
  const { Entrypoint, StopSignal, Healthcheck, Labels } = nodeSettings(config);
  const { Test, Interval, Timeout, Retries, StartPeriod } = Healthcheck;
  const seconds = (ns: number) => `${Math.ceil(ns / 1e9)}s`;
  const timing = `--interval=${seconds(Interval)} --timeout=${seconds(Timeout)} --retries=${Retries}`;
  const startPeriod = StartPeriod ? `--start-period=${seconds(StartPeriod)} ` : '';
  const dockerfile = [
    `FROM ${runtime} AS runtime`,
    `FROM ${ORIGINAL_TAG}`,
    // The runtime's /init is not copied, because the image may have its own.
    'COPY --from=runtime /opt/ /opt/',
    'COPY --from=runtime /run/ /run/',
    'COPY --from=runtime /var/log/ /var/log/',
    'COPY app/ /',
    ...(port === undefined ? [] : [`ENV ROLLCALL_PORT=${port}`]),
    ...(isBackup ? ['ENV ROLLCALL_COMMAND=""'] : []),
    `LABEL ${ENTRYPOINT_LABEL}="${Labels[ENTRYPOINT_LABEL]}"`,
    `STOPSIGNAL ${StopSignal}`,
    `HEALTHCHECK ${timing} ${startPeriod}CMD ${JSON.stringify(Test.slice(1))}`,
    `ENTRYPOINT ${JSON.stringify(Entrypoint)}`,
    'CMD []',
  ];
  return { finishedId: image.id, dockerfile: `${dockerfile.join('\n')}\n`, files };
}

/** The first real-time signal that a program can use. glibc and musl reserve some below it. */
const SIGRTMIN = 34;

/**
 * Docker accepts signal names in any case and with or without SIG, numbers, and real-time offsets. s6 accepts only SIG
 * names and numbers.
 */
export function signalForS6(given: string): string {
  const name = given.toUpperCase().replace(/^SIG/, '');
  if (/^\d+$/.test(name)) return name;
  const [, from, distance = '0'] = /^RT(MIN|MAX)(?:[+-](\d+))?$/.exec(name) ?? [];
  if (from === 'MIN') return String(SIGRTMIN + Number(distance));
  if (from === 'MAX') return String(64 - Number(distance));
  return `SIG${name}`;
}

export const RUNTIME_IMAGE = 'rollcall/runtime';
