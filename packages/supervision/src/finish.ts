import { PROGRAMS, ref, word } from './execline.ts';
import { type Backoff, backoffOf, type Service } from './service.ts';
import { EXIT_KILLED } from './stop-sequence.ts';

/** How long s6 lets `finish` run. A killed process with much memory or pending I/O can take far longer than s6's 5 s to exit. */
export const FINISH_TIMEOUT_MS = 60_000;

/** The exit code of `stop-leftovers` (images/runtime/build) when it lacks permission to signal a process. */
const EXIT_NOT_PERMITTED = 77;

/**
 * The script that s6 runs whenever the service exits. Its arguments are the exit code (256 for a signal), the
 * signal, the service name and the process group. It stops leftover processes and logs the exit. After too
 * many deaths it exits with 125, which makes s6 leave the service down.
 *
 * A process that cannot be killed, such as a daemon started with sudo, exits only with the container. In that
 * case the script stops the container and leaves the restart to the engine.
 *
 * `data/stop` creates the `down` file before it sends a signal, so a requested stop does not count as a
 * death. The `data/backing-off` file distinguishes a service in backoff from one stopped with `s6-svc -d`.
 *
 * @param redirect a command prefix that redirects messages about the service; empty for the service's own log
 */
export function finishScript(service: Service, redirect: string): string {
  const backoff = backoffOf(service);
  return `#!${PROGRAMS}/execlineb -S4
# After each death of the service ${service.name}.
foreground { stop-leftovers ${ref('4')} }
importas leftovers ?
ifelse { eltest -e down } { s6-svdt-clear . }
foreground
{
  case \${1} { 256 { ${redirect}${log(service, `was killed by signal ${ref('2')}`)} } }
  ${redirect}${log(service, `exited with code ${ref('1')}`)}
}
ifelse { eltest \${leftovers} -eq ${EXIT_NOT_PERMITTED} }
{
  foreground { ${redirect}${log(service, 'left a process of another user behind; stopping the container')} }
  foreground { cd .. .s6-svscan/fail ${EXIT_KILLED} }
  exit 125
}
${backoff ? backoffScript(service, backoff, redirect) : 'exit 0'}
`;
}

function backoffScript(service: Service, backoff: Backoff, redirect: string): string {
  const { deaths, withinSeconds, forSeconds } = backoff;
  return `foreground { s6-permafailon ${withinSeconds} ${deaths} ${ANY_DEATH} exit 0 }
importas code ?
ifelse -n { eltest \${code} -eq 125 } { rm -f data/backing-off }
foreground { redirfd -w 1 data/backing-off exit 0 }
foreground { ${redirect}${log(service, `exited ${deaths} times within ${withinSeconds} s; backing off for at least ${forSeconds} s`)} }
exit 125`;
}

/** Every exit code, and every signal but the real-time ones. */
const ANY_DEATH = ['0-255', ...Array.from({ length: 31 }, (_, index) => `SIG${index + 1}`)].join(',');

/** Writes a line in the format of the service's own log. */
function log({ name, log }: Service, message: string): string {
  if (log === 'collector' || log === 'app') return `echo ${word(`${name}: ${message}`)}`;
  if (log !== 'json') return `echo ${word(message)}`;
  return `echo ${word(JSON.stringify({ level: 'warn', service: name, msg: message }))}`;
}
