/** Waits for plain containers, which report no status of their own. */

import { connectProgram } from '../../engine/balancer-programs.ts';
import type { ContainerHealth, ContainerLife } from '../../engine/engine.ts';
import { execProgram, nodeArguments } from '../../engine/exec-program.ts';
import { type FoundContainer, liveBalancers } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { runsImageServer } from '../../model/finishing.ts';
import { exposedPorts } from '../../model/image-config.ts';
import type { DeployContext } from '../../state/context.ts';
import { hasFinished } from '../../state/finished.ts';
import { poll, within } from '../../support/async.ts';
import { readListening } from './listeners.ts';
import { plainExcerpt } from './log-excerpt.ts';
import { readyTimeoutFor, Streak } from './timeouts.ts';

const POLL_MS = 300;
/** Without anything to check, a container that runs for this long has at least accepted its configuration. */
const SETTLE_MS = 2_000;
const LOG_LINES = 15;

/** This alone fails no deploy, because a server may be meant to have only a Unix socket. */
const NOT_LISTENING = 'it does not listen on the network';

/** Returns why a container is not ready; undefined when it is. */
type Check = () => Promise<string | undefined>;

export interface PlainExpectation {
  /** Another service depends on it with `service_healthy`. */
  readonly mustBeHealthy: boolean;
  /** It has never been ready, so it may be initializing its data. */
  readonly isNew?: boolean;
  /** Its predecessor was running, so an exit is a fault unless the file has a restart policy that allows it. */
  readonly replacesServer?: boolean;
}

/**
 * A container is ready when its health check passes. Without one, a container that others need to be healthy has to
 * listen on the network if its image exposes a port.
 *
 * @throws CliError `NODE_DOWN` if it exits without having finished, `NOT_READY` on timeout
 */
export async function untilPlainReady(
  container: FoundContainer,
  expected: PlainExpectation,
  context: DeployContext,
): Promise<'ready' | 'finished'> {
  const { engine, progress, clock, turn } = context;
  const readyTimeoutMs = await readyTimeoutFor([container], context);
  const { id, node, spec } = container;
  const mayFinish = !expected.mustBeHealthy && (!expected.replacesServer || spec?.extras?.restartPolicy);
  const uptime = new Streak(clock.now);
  const check = await chooseCheck(container, expected, uptime, context);
  let { restarts } = await engine.life(id);
  let reason: string | undefined;
  let wasEarly = false;
  const outcome = await poll(context, { everyMs: POLL_MS, timeoutMs: readyTimeoutMs }, async () => {
    reason = await check();
    const life = await engine.life(id);
    if (mayFinish && hasFinished(container, life)) return 'finished';
    if (life.state !== 'running' || life.restarts > restarts) {
      // The engine may still be delaying the restart after an early exit.
      wasEarly = turn?.isEarly() || (wasEarly && life.restarts === restarts);
      if (!wasEarly || !['running', 'restarting'].includes(life.state))
        throw await exitError(container, life, context);
      ({ restarts } = life);
      uptime.ms(false);
      reason = 'it keeps exiting';
    }
    turn?.report(reason !== undefined);
    if (reason !== undefined) progress.waiting(`${node} (${reason})`, undefined, node);
    return reason === undefined && 'ready';
  });
  if (outcome) return outcome;
  const late = `${node} did not become ready within ${readyTimeoutMs / 1000} s: ${reason}`;
  const remedy =
    'If it needs more time to start, raise --ready-limit, or set x-rollcall: { plain: true, ready-timeout: 5m }.';
  if (reason !== NOT_LISTENING)
    throw new CliError('NOT_READY', late, { advice: [...(await lastLines(container, context)), remedy] });
  progress.warn(`${late}. The deploy continues. ${remedy}`);
  return 'ready';
}

async function exitError(
  container: FoundContainer,
  { state, exitCode }: ContainerLife,
  context: DeployContext,
): Promise<CliError> {
  const how = state === 'running' ? 'exited and was restarted' : `exited with code ${exitCode}`;
  const hint =
    'If it is meant to exit, set `restart: "no"`, or depend on it with service_completed_successfully.';
  return new CliError('NODE_DOWN', `${container.node} ${state === 'paused' ? 'is paused' : how}`, {
    advice: [...(await lastLines(container, context)), ...(exitCode === 0 ? [hint] : [])],
  });
}

async function chooseCheck(
  container: FoundContainer,
  { mustBeHealthy, isNew }: PlainExpectation,
  uptime: Streak,
  context: DeployContext,
): Promise<Check> {
  const { engine } = context;
  const { id, imageId, spec, finishing, mounts } = container;
  const [health, image] = await Promise.all([engine.health(id), engine.finishedImage(imageId)]);
  const config = image?.config ?? {};
  const ports = exposedPorts(config);
  // A script never passes the check that it inherits from a server's image.
  const isInherited = finishing && spec?.command && !spec.extras?.healthcheck && !mustBeHealthy;
  if (health && !isInherited) return healthCheck(id, health, isNew ? ports : [], context);
  const isSettled = () => uptime.ms(true) >= Math.min(SETTLE_MS, context.readyTimeoutMs / 2);
  const mayInitialize = isNew && ports.length > 0 && mounts.some(({ isWritable }) => isWritable);
  const isDatabase =
    mayInitialize && spec && runsImageServer(spec, config, await engine.imageHistory(imageId));
  return async () => {
    const isOpen =
      ports.length > 0 && (mustBeHealthy || isDatabase)
        ? await listens(container, ports, context)
        : undefined;
    if (mustBeHealthy && isOpen !== undefined)
      return isOpen ? undefined : `port ${ports.join(' or ')} does not accept connections`;
    if (!isSettled()) return 'it is starting';
    return isOpen === false ? NOT_LISTENING : undefined;
  };
}

/**
 * Runs the command itself, because the engine may do so only after 30 s.
 *
 * The images of PostgreSQL, MySQL, MariaDB and MongoDB initialize their data with a temporary server that only listens
 * locally, and on which the usual checks pass.
 *
 * @param ports those of the image, if it may run such a server
 */
function healthCheck(
  id: string,
  { command, timeoutMs }: ContainerHealth,
  ports: readonly number[],
  { engine, clock }: DeployContext,
): Check {
  let hasPassed = false;
  return async () => {
    const listening = ports.length > 0 ? await readListening(engine, id, ports) : undefined;
    const hadPassed = hasPassed;
    hasPassed = (await within(clock, timeoutMs, engine.exec(id, command)))?.exitCode === 0;
    if (!hasPassed) return 'its health check fails';
    // A worker has no socket between two passes. Before a single one, a temporary server may just have been starting.
    return listening === 'local' || (listening === 'nothing' && !hadPassed) ? NOT_LISTENING : undefined;
  };
}

/** Undefined if there is no way to tell. */
async function listens(
  { id, name, networks }: FoundContainer,
  ports: readonly number[],
  { engine, read }: DeployContext,
): Promise<boolean | undefined> {
  const listening = await readListening(engine, id, ports);
  if (listening) return listening === 'network';
  const cluster = await read();
  const [balancer] = liveBalancers(cluster.containers);
  if (!balancer || !networks.includes(cluster.name)) return undefined;
  const result = await execProgram(
    engine,
    balancer.id,
    'node',
    nodeArguments(connectProgram, name, ...ports.map(String)),
  );
  return result?.exitCode === 0;
}

export async function lastLines({ id }: FoundContainer, { engine }: DeployContext): Promise<string[]> {
  const lines = await plainExcerpt(id, engine, LOG_LINES);
  return lines.length > 0 ? ['Its last lines:', ...lines] : [];
}
