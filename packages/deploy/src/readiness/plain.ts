/** Waits for plain containers, which report no status of their own. */

import type { DeployContext } from '../context.ts';
import { execProgram } from '../engine/exec-program.ts';
import { poll, within } from '../model/async.ts';
import { type FoundContainer, liveBalancers } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import { exposedPorts } from '../model/image-config.ts';

const POLL_MS = 300;
/** Without anything to check, a container that runs for this long has at least accepted its configuration. */
const SETTLE_MS = 2_000;
const LOG_LINES = 15;

/** Takes a host and ports, and exits with 0 if any of the ports accepts a connection. */
const CONNECT = `
const [host, ...ports] = process.argv.slice(1);
process.exitCode = 1;
setTimeout(() => process.exit(), 2000).unref();
for (const port of ports) require('node:net').connect(port, host, () => process.exit(0)).on('error', () => {});`;

/** Returns why a container is not ready; undefined when it is. */
type Check = () => Promise<string | undefined>;

/**
 * A container is ready when its health check passes. Without one, a container that others need to be healthy has to
 * accept connections on a port that its image exposes.
 *
 * @throws CliError `NODE_DOWN` if it exits, `NOT_READY` on timeout
 */
export async function untilPlainReady(
  container: FoundContainer,
  mustBeHealthy: boolean,
  context: DeployContext,
): Promise<void> {
  const { engine, progress, readyTimeoutMs } = context;
  const { id, node } = container;
  const check = await chooseCheck(container, mustBeHealthy, context);
  const { restarts } = await engine.life(id);
  let reason: string | undefined;
  const isReady = await poll(context, { everyMs: POLL_MS, timeoutMs: readyTimeoutMs }, async () => {
    reason = await check();
    const life = await engine.life(id);
    if (life.state !== 'running' || life.restarts > restarts) {
      const how = life.state === 'running' ? 'exited and was restarted' : `exited with code ${life.exitCode}`;
      const hint =
        'A container that is meant to exit is a job: depend on it with service_completed_successfully.';
      const advice = [...(await lastLines(container, context)), ...(life.exitCode === 0 ? [hint] : [])];
      throw new CliError('NODE_DOWN', life.state === 'paused' ? `${node} is paused` : `${node} ${how}`, {
        advice,
      });
    }
    if (reason !== undefined) progress.waiting(`${node} (${reason})`);
    return reason === undefined;
  });
  if (isReady) return progress.done(node, 'ready');
  throw new CliError(
    'NOT_READY',
    `${node} did not become ready within ${readyTimeoutMs / 1000} s: ${reason}`,
    {
      advice: [
        ...(await lastLines(container, context)),
        'If it needs more time to start, raise --ready-limit.',
      ],
    },
  );
}

async function chooseCheck(
  container: FoundContainer,
  mustBeHealthy: boolean,
  context: DeployContext,
): Promise<Check> {
  const { engine, clock } = context;
  const { id, name, imageId } = container;
  const health = await engine.health(id);
  if (health) {
    // The engine may run its first check only after 30 s, so this runs the command itself.
    return async () => {
      const result = await within(clock, health.timeoutMs, engine.exec(id, health.command));
      return result?.exitCode === 0 ? undefined : 'its health check fails';
    };
  }
  const ports = mustBeHealthy ? exposedPorts((await engine.finishedImage(imageId))?.config ?? {}) : [];
  const [balancer] = liveBalancers((await context.read()).containers);
  if (balancer && ports.length > 0) {
    return async () => {
      const result = await execProgram(engine, balancer.id, 'node', [
        '-e',
        CONNECT,
        name,
        ...ports.map(String),
      ]);
      return result?.exitCode === 0 ? undefined : `port ${ports.join(' or ')} does not accept connections`;
    };
  }
  const settledAt = clock.now() + Math.min(SETTLE_MS, context.readyTimeoutMs);
  return async () => (clock.now() >= settledAt ? undefined : 'it is starting');
}

async function lastLines({ id }: FoundContainer, { engine }: DeployContext): Promise<string[]> {
  const lines: string[] = [];
  for await (const line of engine.logs(id, { follow: false, tail: LOG_LINES })) lines.push(`  ${line}`);
  return lines.length > 0 ? ['Its last lines:', ...lines] : [];
}
