import { PROGRAMS, ref, SCRIPT, word } from './execline.ts';
import { type Service, type StopLimit, WAITS } from './service.ts';
import { stopOrders, stopStep } from './stop-time.ts';

/** EX_SOFTWARE of sysexits.h: something had to be killed. */
export const EXIT_KILLED = 70;

/**
 * How long to wait for the final log lines. A process that left its service's process group may hold a log
 * pipe open, and the engine may be slow to read.
 */
const LAST_LINES_SECONDS = '0.5';

/**
 * The scripts that stop one service, keyed by path. They run in sequence in its service directory. The last
 * one exits with 1 if it had to kill the service's process group.
 *
 * `-D` creates the `down` file. `finish` uses it to recognize a requested stop, and `stop` uses it to avoid
 * sending a second signal, on which many programs exit immediately.
 */
export function stopScripts(service: Service): Record<string, string> {
  const { name, stop, waits } = service;
  const unlessDeferred =
    stop?.deferredBy === undefined ? '' : `if -n { eltest -e ${word(stop.deferredBy)} } `;
  const asking = `${SCRIPT}
# Stops the service ${name}.
ifelse -n { s6-svok . } { exit 0 }
${limitLines(stopStep(service).limit)}
${waits ? NEVER_START : ''}foreground { if -n { eltest -e down } ${unlessDeferred}s6-svc -D . }
${EXIT_IF_DOWN}`;
  if (stop?.overtimeMs === undefined)
    return { 'data/stop': `${asking}${killLines(name, 'the stop signal')}` };
  const overtime = `${SCRIPT}
# Waits for the service ${name} after its stop timeout.
ifelse -n { s6-svok . } { exit 0 }
${EXIT_IF_STARTED}${limitLines(stop.overtimeMs)}
${EXIT_IF_DOWN}${EXIT_IF_STARTED}${killLines(name, 'its stop timeout')}`;
  // Whoever deferred the signal may have crashed before sending it.
  const lateSignal =
    stop.deferredBy === undefined
      ? ''
      : `foreground { if -n { eltest -e down } if { eltest -e ${word(stop.deferredBy)} } s6-svc -D . }\n`;
  return { 'data/stop': `${asking}${lateSignal}exit 0\n`, 'data/overtime': overtime };
}

const EXIT_IF_DOWN = `ifelse { redirfd -w 2 /dev/null s6-svwait -D -t \${limit} . } { exit 0 }
`;

/** Exits if the service has been started again in the meantime. */
const EXIT_IF_STARTED = `ifelse -n { eltest -e down } { exit 0 }
`;

function killLines(name: string, since: string): string {
  return `foreground { fdmove -c 1 2 echo "${name}: did not exit within \${limit} ms of ${since}; killing it" }
foreground { s6-svc -K . }
foreground { s6-svwait -D -t 1000 . }
exit 1
`;
}

/**
 * Cancels the start of a waiting service. Its `down` file is removed because it may be a symlink to a file
 * that s6 cannot write.
 */
const NEVER_START = `foreground { if { eltest -e ${WAITS} } rm -f ${WAITS} down }
`;

function limitLines(limit: StopLimit): string {
  if (typeof limit === 'number') return `define limit ${limit}`;
  // execline has no arithmetic.
  return `backtick -E limit { ${PROGRAMS}/busybox awk ${word(limitProgram(limit))} }`;
}

/**
 * An awk program that prints the timeout in ms. The variable holds raw user input, such as `2m` or `"30"`.
 */
export function limitProgram({
  secondsVariable,
  defaultSeconds,
  extraMs,
}: Exclude<StopLimit, number>): string {
  return [
    `BEGIN { time = tolower(ENVIRON["${secondsVariable}"]); gsub(/[^0-9a-z]/, "", time)`,
    `if (time !~ /^[0-9]+[smh]?$/) time = ${defaultSeconds}`,
    'unit = time ~ /m/ ? 60 : time ~ /h/ ? 3600 : 1',
    `printf "%d", 1000 * unit * time + ${extraMs} }`,
  ].join('; ');
}

/** The scripts that s6-svscan, the container's first process, runs itself, in the scan directory. */
export function containerScripts(services: readonly Service[]): Record<string, string> {
  const stop = stopContainerScript(services);
  return {
    SIGTERM: stop,
    SIGINT: stop,
    SIGQUIT: stop,
    finish: finishScript,
    fail: failScript,
    crash: crashScript,
  };
}

/**
 * Stops the container. s6-svscan exits once all services and then their loggers have exited. A logger exits
 * once no process holds its pipe open.
 */
function stopContainerScript(services: readonly Service[]): string {
  const stops = stopOrders(services).map((together) => {
    const steps = together.map(({ name, script }) => `${name}:${script}`).join(' ');
    const runStep = 'multidefine -d : $step { service script } cd $service data/$script';
    return `foreground
{
  ifelse { forx -pE -o 0 step { ${steps} } ${runStep} } { exit 0 }
  ${writeExitCode(EXIT_KILLED)}
}`;
  });
  const isLast = ({ stop }: Service) => stop?.order === 'last';
  const last = services.filter(isLast).map(({ name }) => name);
  const loggers = services.filter((service) => !isLast(service)).map(({ name }) => `${name}/log`);
  const forLast = `forx -pE service { ${last.join(' ')} } if { eltest -d \${service} } cd \${service}`;
  return `${SCRIPT}
# Stops the services in order, then the container. A second signal changes nothing.
if { redirfd -w 2 /dev/null redirfd -x 3 .s6-svscan/stopping exit 0 }
${stops.join('\n')}
foreground { ${forLast} s6-svc -D . }
foreground { s6-svscanctl -t . }
# A process that a service left behind may keep a log open: do not wait for it any longer.
foreground { sleep ${LAST_LINES_SECONDS} }
foreground { redirfd -w 2 /dev/null forx -pE logger { ${loggers.join(' ')} } s6-svc -t \${logger} }
${forLast} data/stop
`;
}

/**
 * s6-svscan runs this when it exits. The container's exit code is the first one written, or 0 if there is
 * none.
 */
const finishScript = `${SCRIPT}
ifelse -n { eltest -e .s6-svscan/exit-code } { exit 0 }
redirfd -r 0 .s6-svscan/exit-code
withstdinas -E code
exit \${code}
`;

/**
 * Stops the container with an exit code. Run it in the scan directory. It calls setsid because the caller may
 * be a service, whose process group is killed when it stops.
 */
const failScript = `#!${PROGRAMS}/execlineb -S1
# fail CODE
foreground { ${writeExitCode(ref('1'))} }
s6-setsid
redirfd -r 0 /dev/null
redirfd -w 1 /dev/null
fdmove -c 2 1
background -d { .s6-svscan/SIGTERM }
exit 0
`;

/** What s6-svscan runs when it fails. */
const crashScript = `${SCRIPT}
exit ${EXIT_KILLED}
`;

/** Writes the exit code unless there is one already. */
function writeExitCode(code: number | string): string {
  return `redirfd -w 2 /dev/null redirfd -x 1 .s6-svscan/exit-code echo ${code}`;
}
