/**
 * Lets a plain container finish by exiting with 0, while one that was running still returns after a reboot.
 *
 * No restart policy does both. At boot, Docker only knows the last exit code (`ShouldRestart` in moby's restartmanager),
 * and most servers exit with 0 when the host shuts down. So a container that may finish gets `on-failure`, and a parent
 * process that reports a stop as a failure.
 */
import { posix } from 'node:path';
import type { Spec } from './container.ts';
import { entrypointOf, exposedPorts, type ImageConfig, variablesOf } from './image-config.ts';

/** Many programs exit with this code after the SIGTERM of `docker stop`, and `PARENT` does so for the others. */
export const STOPPED_EXIT_CODE = 143;

const SIGNALS = ['HUP', 'INT', 'QUIT', 'TERM', 'USR1', 'USR2', 'WINCH'];

/**
 * `$0` is the stop signal. A shell gives a background command no stdin and makes it ignore INT and QUIT, both of which
 * this reverts. A trap interrupts `wait`.
 */
const PARENT = `env --default-signal=INT,QUIT true 2>/dev/null && set -- env --default-signal=INT,QUIT "$@"
exec 3<&0
exec "$@" <&3 3<&- &
forward() { again=1; [ "$1" = "$2" ] && clean=${STOPPED_EXIT_CODE}; kill -s "$1" $! 2>/dev/null; }
again=1 clean=0 code=0
for signal in ${SIGNALS.join(' ')}; do trap "forward $signal $0" $signal; done
while [ "$again" ]; do again=; wait $! 2>/dev/null; code=$?; done
exit $((code ? code : clean))`;

/** Whether the file leaves it open that a container finishes. */
export function allowsFinishing({ isJob, extras: { ports, restartPolicy = '' } = {} }: Spec): boolean {
  return !isJob && !ports && !['always', 'unless-stopped'].includes(restartPolicy);
}

/**
 * Whether a container runs the server that its image was made for. A script often uses a server's image for its tools.
 *
 * @param history the image's instructions, newest first
 */
export function runsImageServer(spec: Spec, image: ImageConfig, history: readonly string[]): boolean {
  const [first, second] = spec.command ?? [];
  const isDatabaseProgram = Object.keys(image.Volumes ?? {}).length > 0 && first === image.Cmd?.join(' ');
  const addsOnlyOptions = ((isDatabaseProgram ? second : first) ?? '-').startsWith('-');
  if (spec.entrypoint !== undefined || !addsOnlyOptions) return false;
  const instructions = history.flatMap(
    (step) => /(?:^|#\(nop\) +)(EXPOSE|CMD|ENTRYPOINT) /.exec(step)?.[1] ?? [],
  );
  // As in `FROM mongo` with `CMD mongoimport`.
  const isReplaced = /^((CMD|ENTRYPOINT) )+CMD (ENTRYPOINT )?EXPOSE/.test(instructions.join(' '));
  return !isReplaced && (exposedPorts(image).length > 0 || Boolean(image.Healthcheck));
}

/** The container's whole command line under the parent process; undefined if that would change how it works. */
export function watchedCommand(spec: Spec, image: ImageConfig): string[] | undefined {
  const { entrypoint, command, env, capabilities = {}, extras } = spec;
  const words =
    entrypoint === undefined
      ? [...entrypointOf(image), ...(command ?? image.Cmd ?? [])]
      : [...entrypointOf({ Entrypoint: entrypoint }), ...(command ?? [])];
  const signal = (extras?.stopSignal ?? (image.StopSignal || 'TERM')).toUpperCase().replace(/^SIG/, '');
  const mustBeFirst = /^((s6-)?init|systemd)$/.test(posix.basename(words[0] ?? ''));
  // dash drops a variable such as `discovery.type`.
  const losesVariables = Object.keys({ ...variablesOf(image), ...env }).some((name) => /^\d|\W/.test(name));
  const has = (name: string) => (capabilities[name] ?? capabilities['ALL']) !== 'drop';
  // Without KILL, root cannot signal a program that has changed its user.
  const canSignal = SIGNALS.includes(signal) && (has('KILL') || !has('SETUID'));
  if (words.length === 0 || mustBeFirst || losesVariables || !canSignal) return undefined;
  return ['/bin/sh', '-c', PARENT, signal, ...words];
}
