import { SCRIPT, word, words } from './execline.ts';
import type { Output } from './log.ts';
import type { Command, Service } from './service.ts';

/** A check that hangs must not keep a service from ever being ready. */
const CHECK_TIMEOUT_MS = 5000;

/** The variable that preserves the container's original PATH while the runtime's programs run. */
const CONTAINER_PATH = '.app.PATH';

/**
 * The service's `run` script. It execs the command, so signals reach it directly.
 *
 * `in-container` (images/runtime/build) restores the container's original environment (including PATH) and
 * working directory, and closes extra file descriptors. Only `isNodePart` services skip it.
 */
export function runScript(service: Service, output: Output): string {
  const { name, command, environment = {}, readiness, isNodePart } = service;
  const lines = [
    SCRIPT,
    `# Runs the service ${name}.`,
    ...(output === 'both' ? [] : [`fdmove -c ${output === 'stdout' ? '2 1' : '1 2'}`]),
    ...Object.entries(environment).map(
      ([key, value]) => `export ${key === 'PATH' ? CONTAINER_PATH : key} ${word(value)}`,
    ),
    ...(readiness?.by === 'check'
      ? [`s6-notifyoncheck -d -n 0 -s 0 -t ${CHECK_TIMEOUT_MS} -w ${readiness.everyMs}`]
      : []),
    isNodePart && !('variable' in command) ? words(command) : inContainer(service, command),
  ];
  return `${lines.join('\n')}\n`;
}

/** The script that s6-notifyoncheck runs, in the environment of the service. */
export function checkScript(service: Service, command: readonly string[]): string {
  const lines = [
    SCRIPT,
    `# Exits with 0 when the service ${service.name} is ready.`,
    'redirfd -w 1 /dev/null',
    'fdmove -c 2 1',
    inContainer({ directory: service.directory }, command),
  ];
  return `${lines.join('\n')}\n`;
}

function inContainer(
  {
    directory,
    readiness,
    port,
  }: Partial<Pick<Service, 'readiness' | 'port'>> & {
    readonly directory?: string | undefined;
  },
  command: Command,
): string {
  const isInVariable = 'variable' in command;
  const options = [
    ...(directory === undefined ? [] : ['-d', directory]),
    ...(port ? ['-p', `${port.variable}=${port.default}`] : []),
    ...(readiness?.by === 'notification' ? ['-n', String(readiness.fd)] : []),
    ...(isInVariable ? ['-v', command.variable] : []),
    ...(isInVariable && command.file !== undefined ? ['-f', command.file] : []),
  ];
  return `in-container ${words([...options, '--', ...(isInVariable ? command.default : command)])}`;
}
