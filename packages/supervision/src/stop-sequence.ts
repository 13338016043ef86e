import { PROGRAMS, ref, SCRIPT, word } from './execline.ts';
import { type Service, type StopLimit, WAITS } from './service.ts';
import { stopOrders, stopStep } from './stop-time.ts';

/** EX_SOFTWARE of sysexits.h: something had to be killed. */
export const EXIT_KILLED = 70;

/** For the last log lines, in s: a process that has left its service's group may keep a log open, and the engine may read late. */
const LAST_LINES_SECONDS = '0.5';

/**
 * The scripts that stop one service, by their paths; run in its service directory, one after the other. The last one exits with 1
 * when the service had to be killed, with its process group. `-D` makes the file `down`, by which `finish` knows that this is not
 * a death, and `stop` that the service was asked to end before: many take a second signal for a wish to end at once.
 */
export function stopScripts(service: Service): Record<string, string> {
  const { name, stop, waits } = service;
  const asking = `${SCRIPT}
# Stops the service ${name}.
ifelse -n { s6-svok . } { exit 0 }
${limitLines(stopStep(service).limit)}
${waits ? NEVER_START : ''}foreground { if -n { eltest -e down } s6-svc -D . }
${END_WHEN_DOWN}`;
  if (stop?.overtimeMs === undefined)
    return { 'data/stop': `${asking}${killLines(name, 'being asked to stop')}` };
  const overtime = `${SCRIPT}
# Waits for the service ${name} after its limit.
ifelse -n { s6-svok . } { exit 0 }
${END_WHEN_STARTED}${limitLines(stop.overtimeMs)}
${END_WHEN_DOWN}${END_WHEN_STARTED}${killLines(name, 'overtime')}`;
  return { 'data/stop': `${asking}exit 0\n`, 'data/overtime': overtime };
}

const END_WHEN_DOWN = `ifelse { redirfd -w 2 /dev/null s6-svwait -D -t \${limit} . } { exit 0 }
`;

/** Someone has started it again meanwhile. */
const END_WHEN_STARTED = `ifelse -n { eltest -e down } { exit 0 }
`;

function killLines(name: string, since: string): string {
  return `foreground { fdmove -c 1 2 echo "${name}: not down within \${limit} ms of ${since}, killed" }
foreground { s6-svc -K . }
foreground { s6-svwait -D -t 1000 . }
exit 1
`;
}

/** For a service that still waits. Its file `down` may be a link, to a file that s6 cannot write. */
const NEVER_START = `foreground { if { eltest -e ${WAITS} } rm -f ${WAITS} down }
`;

function limitLines(limit: StopLimit): string {
  if (typeof limit === 'number') return `define limit ${limit}`;
  // execline has no arithmetic.
  return `backtick -E limit { ${PROGRAMS}/busybox awk ${word(limitProgram(limit))} }`;
}

/** Prints the limit in ms. The text of the variable is as the user wrote it, such as `2m` or `"30"`. */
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
 * Stops the container. s6-svscan ends when all services and then their loggers have ended; a logger ends when no process has
 * its pipe open any more.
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

/** What s6-svscan runs at its end: the container's exit code is the first one that was written, else 0. */
const finishScript = `${SCRIPT}
ifelse -n { eltest -e .s6-svscan/exit-code } { exit 0 }
redirfd -r 0 .s6-svscan/exit-code
withstdinas -E code
exit \${code}
`;

/**
 * Stops the container with an exit code; to be run in the scan directory. It runs in a session of its own, as the caller may be
 * a service, whose process group ends with it.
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
