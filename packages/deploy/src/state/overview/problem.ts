import * as v from 'valibot';
import type { ContainerLife, Engine } from '../../engine/engine.ts';
import { type FoundContainer, isLive, isPlaceholder } from '../../model/container.ts';
import { STOPPED_EXIT_CODE } from '../../model/finishing.ts';
import { servesNames } from '../../model/service-names.ts';
import { DEFAULT_SERVICE, serviceFlag } from '../../model/service-variables.ts';
import { commandLine, msg, type Text } from '../../support/message.ts';
import { lastMessage } from '../../support/stack-traces.ts';
import { exitsText, readAllExits, timesText } from '../exits.ts';
import { hasFinished } from '../finished.ts';
import type { ReadStatus } from '../node-status.ts';
import { outOfMemoryNotes } from '../out-of-memory.ts';
import { jobProblems } from '../scheduled-jobs.ts';

/** An out-of-memory kill remains a problem for a day, even if the app was restarted at once. */
const OUT_OF_MEMORY_SHOWN_MS = 86_400_000;

/**
 * Describes what is known to be wrong with a container.
 *
 * @param status the node's status, if it is running
 * @param inspected the container's state, if the caller has already inspected it
 */
export async function describeProblem(
  engine: Engine,
  container: FoundContainer,
  status: ReadStatus | undefined,
  inspected?: ContainerLife,
): Promise<Text | undefined> {
  const { id, name, state, closedPorts } = container;
  if (isPlaceholder(container)) return undefined;
  if (state === 'paused') return `it is paused; resume it with \`docker unpause ${name}\``;
  if (status && closedPorts) {
    const ports = closedPorts.map(({ port }) => port).join(', ');
    const closed = msg`the holder of port ${ports} is not running; start it with \`${startCommand(container)}\``;
    return status.problem === undefined ? closed : msg`${status.problem}; ${closed}`;
  }
  if (status) {
    const kills = outOfMemoryNotes(status, Date.now() - OUT_OF_MEMORY_SHOWN_MS);
    const runs = jobProblems(status, Date.now());
    if (status.problem === undefined) return [...runs, ...kills].join('; ') || undefined;
    const exits = await readAllExits(engine, container, status);
    return [status.problem, ...runs, ...kills, ...exits.map(exitsText)].join('; ');
  }
  const life = inspected ?? (await engine.life(id));
  if (container.role === 'plain') return plainProblem(container, life);
  if (life.taskStatus) return await withLastLine(`its task is ${life.taskStatus}`, engine, container);
  if (isLive(container) || life.state === 'running') {
    // Between two crashes, the engine does not report the previous exit code.
    if (life.restarts === 0) return undefined;
    return withLastLine(`it keeps exiting${timesText(life.restarts)}`, engine, container);
  }
  return notStartedText(container, life) ?? withLastLine(endText(life), engine, container);
}

/** A plain container reports no status, so only its health check shows a problem while it runs. */
export async function healthProblem(engine: Engine, { id, name }: FoundContainer): Promise<Text | undefined> {
  const health = await engine.health(id);
  if (health?.status !== 'unhealthy') return undefined;
  return `it fails its health check; \`docker inspect ${name}\` shows the output`;
}

function plainProblem(container: FoundContainer, life: ContainerLife): Text | undefined {
  const { state } = life;
  if (state === 'running' || hasFinished(container, life)) return undefined;
  if (state === 'restarting') return endText(life);
  return (
    notStartedText(container, life) ?? msg`${endText(life)}; start it with \`${startCommand(container)}\``
  );
}

/** Returns undefined if the container has crashed. */
function notStartedText(container: FoundContainer, life: ContainerLife): Text | undefined {
  const { role, state } = container;
  const command = startCommand(container);
  // A restart policy does not retry a failed start, such as on an overlay network that is not available yet.
  if (life.startError) return msg`Docker could not start it: ${life.startError}; retry with \`${command}\``;
  if (state === 'created') return msg`it was never started; start it with \`${command}\``;
  const isClean = life.exitCode === 0 || (role === 'plain' && life.exitCode === STOPPED_EXIT_CODE);
  if (isClean && life.state === 'exited') return msg`it was stopped; start it with \`${command}\``;
  return undefined;
}

function endText({ state, exitCode, outOfMemory, restarts }: ContainerLife): string {
  const how = outOfMemory ? 'because it ran out of memory' : `with exit code ${exitCode}`;
  return state === 'restarting' ? `it keeps exiting, ${how}${timesText(restarts)}` : `it exited ${how}`;
}

/** `ps` reads these for each stopped container. */
const TRACE_SOURCE_LINES = 100;
const jsonLine = v.pipe(v.string(), v.parseJson(), v.object({ msg: v.string() }));

/** The last line of a container's log often explains its exit, unless it is a stack frame. */
async function withLastLine(what: string, engine: Engine, { id }: FoundContainer): Promise<string> {
  const lines: string[] = [];
  for await (const line of engine.logs(id, { follow: false, tail: TRACE_SOURCE_LINES })) lines.push(line);
  const last = lastMessage(lines);
  const parsed = v.safeParse(jsonLine, last);
  const line = parsed.success ? parsed.output.msg : last;
  return line === undefined ? what : `${what}: ${line}`;
}

/** Returns the command that starts a stopped container. */
export function startCommand(container: FoundContainer): Text {
  const { spec, service = DEFAULT_SERVICE, isByHand, name, node } = container;
  if (isByHand) return `docker start ${name}`;
  if (isPlaceholder(container)) return commandLine(`scale 1${serviceFlag(service)}`);
  if (spec?.isJob) return commandLine('deploy');
  if (container.role === 'plain') return commandLine(`restart ${service}`);
  // A cluster from an app file may run on several hosts, where `up` is rejected. Only its balancers serve names.
  if (spec?.isFromFile) return commandLine(`restart ${node}`);
  if (spec && servesNames(spec.env)) return commandLine('deploy');
  return spec?.app ? commandLine(`add ${spec.app.name}`) : commandLine('up');
}
