/** Actions on one container. */

import { setTimeout as sleep } from 'node:timers/promises';
import { readStatus, readStatuses, setDrained } from '../../cluster/node-status.ts';
import { secretPath } from '../../cluster/secrets.ts';
import { stopSeconds } from '../../engine/create-options.ts';
import { plainAliases } from '../../engine/extra-options.ts';
import { healthOverride } from '../../engine/health-file.ts';
import { restartPolicyOf } from '../../engine/restart-policy.ts';
import { resolveUserId } from '../../engine/user.ts';
import { type DesiredContainer, displayName, type FoundContainer, isLive } from '../../model/container.ts';
import { extraNetworks } from '../../model/networks.ts';
import { shortImage } from '../../model/release-name.ts';
import type { DeployContext } from '../context.ts';
import { openPorts } from '../ports/holders.ts';
import { inheritedVolumes } from '../volumes/inherited.ts';
import { inheritState } from './balancer-state.ts';

const POLL_MS = 50;

/** Creates a container, and does not start it. @returns its ID */
export async function create(container: DesiredContainer, context: DeployContext): Promise<string> {
  const { engine, name, containers } = context;
  const imageVolumes = await engine.imageVolumes(container.imageId);
  const volumes = context.renewsVolumes ? {} : inheritedVolumes(container, imageVolumes, containers);
  const id = await engine.create(name, { ...container, inheritedVolumes: volumes });
  try {
    await prepare(id, container, extraNetworks(container, name, containers), context);
    if (container.role === 'balancer') await inheritState(id, context);
  } catch (error) {
    await engine.remove(id);
    throw error;
  }
  return id;
}

/** Adds the files and networks that the engine does not accept at creation. */
async function prepare(
  id: string,
  { role, spec, oneOff }: Pick<FoundContainer, 'role' | 'spec'> & Pick<DesiredContainer, 'oneOff'>,
  networks: readonly string[],
  { engine, keyFile, secrets }: DeployContext,
): Promise<void> {
  // Only the user that the container runs as can read it.
  if (keyFile && role !== 'plain')
    await engine.putFile(id, { ...keyFile, owner: await resolveUserId(engine, id) });
  for (const [name, version] of Object.entries(spec?.secrets ?? {})) {
    const content = secrets.get(version);
    // Secrets are world-readable, as in Docker, because an app may drop privileges after it starts.
    if (content) await engine.putFile(id, { path: secretPath(name), content, mode: 0o444, owner: 0 });
  }
  const health = role === 'backend' && spec && !oneOff && healthOverride(spec);
  if (health) await engine.putFile(id, health);
  const aliases = role === 'plain' && spec && !oneOff ? plainAliases(spec) : [];
  for (const network of networks) {
    // A network that the user connected may have been removed since.
    if (await engine.network(network)) await engine.connect(network, id, aliases);
  }
}

export async function createAndStart(container: DesiredContainer, context: DeployContext): Promise<void> {
  const id = await create(container, context);
  try {
    if (container.role === 'balancer') await openPorts(id, context);
    await context.engine.start(id);
  } catch (error) {
    // A container that cannot start, such as for a taken port, would block its name.
    await context.engine.remove(id);
    throw error;
  }
  context.progress.done(container.node, `started from ${shortImage(container.spec.image)}`);
}

/** Starts a container, and the port holders of a balancer, unless they are running. */
export async function start(container: FoundContainer, context: DeployContext): Promise<void> {
  const { id, role, spec } = container;
  if (role === 'balancer') await openPorts(id, context);
  await restoreRestartPolicy(container, context);
  if (isLive(container)) return;
  // The command that created it may have been interrupted before this.
  const missing = spec?.networks?.filter((network) => !container.networks.includes(network)) ?? [];
  await prepare(id, container, missing, context);
  await context.engine.start(id);
  context.progress.done(
    displayName(container),
    container.state === 'created' && spec ? `started from ${shortImage(spec.image)}` : 'started',
  );
}

/** Stops a container, which drains it. @returns a summary for the progress line; empty if it was not running */
export async function stop(container: FoundContainer, { engine, progress }: DeployContext): Promise<string> {
  const { id, role } = container;
  // The engine would start one that is restarting again, alongside its successor.
  if (container.state === 'restarting') await engine.stop(id);
  if (!isLive(container)) return '';
  progress.waiting(`${displayName(container)} to finish its requests and stop`);
  await engine.stop(id);
  const { exitCode } = await engine.life(id);
  return `${role === 'backend' ? 'drained, ' : ''}stopped${exitCode === 0 ? '' : `, ${exitText(exitCode)},`}`;
}

/**
 * Stops a container whose successor must run alone, and keeps a reboot from starting it. Docker otherwise starts a
 * stopped container whose policy is `always` or `on-failure`, and any that exited without `docker stop`. It never starts
 * one that has not run yet, such as the successor (`restore` in moby's daemon/daemon.go).
 *
 * @returns as `stop`
 */
export async function retire(container: FoundContainer, context: DeployContext): Promise<string> {
  const { id, compose } = container;
  const how = await stop(container, context);
  const policy = await context.engine.setRestartPolicy(id, 'no');
  if (compose && policy !== undefined) context.restartPolicies.set(id, policy);
  return how;
}

/** Reverts that part of `retire`. */
export async function restoreRestartPolicy(
  { id, role, spec, compose }: FoundContainer,
  { engine, restartPolicies }: DeployContext,
): Promise<void> {
  const policy = compose ? restartPolicies.get(id) : restartPolicyOf(spec?.extras);
  if (role !== 'balancer' && policy !== undefined) await engine.setRestartPolicy(id, policy);
}

function exitText(exitCode: number): string {
  if (exitCode === 70) return 'but some of its processes had to be killed (70)';
  if (exitCode === 137) return 'but it had to be killed (137)';
  return `with exit code ${exitCode}`;
}

/** Takes a node out of rotation and keeps it running. */
export async function drain(
  container: FoundContainer,
  { engine, progress, signal }: DeployContext,
): Promise<void> {
  const { role, spec } = container;
  const title = displayName(container);
  // A balancer finishes its requests when it stops.
  if (!isLive(container) || role === 'balancer') return;
  await setDrained(engine, container, true);
  progress.waiting(`${title} to finish its requests`);
  const deadline = performance.now() + stopSeconds(spec?.env ?? {}) * 1000;
  while ((await readStatus(engine, container))?.phase !== 'drained' && performance.now() < deadline) {
    await sleep(POLL_MS, undefined, { signal });
  }
  progress.done(title, 'drained');
}

/** Waits until nodes that are being stopped have finished their requests, or until `stopping` settles. */
export async function untilIdle(
  containers: readonly FoundContainer[],
  stopping: Promise<unknown>,
  { engine }: DeployContext,
): Promise<void> {
  const stopped = stopping.then(() => true);
  let busy = containers.filter(isLive);
  while (!(await Promise.race([stopped, sleep(POLL_MS, false)]))) {
    // An exec can fail in many ways while its container exits, and `stopping` reports an engine that fails.
    const statuses = await readStatuses(engine, busy).catch(() => undefined);
    if (statuses) busy = busy.filter(({ node }) => (statuses.get(node)?.phase ?? 'stopped') !== 'stopped');
    if (busy.length === 0) return;
  }
}

/** Reverts `drain`, `stop` or `retire`. */
export async function restoreNode(container: FoundContainer, context: DeployContext): Promise<void> {
  if (isLive(container) && container.role === 'backend') await setDrained(context.engine, container, false);
  else await start(container, context);
}

/** Stops a container, which drains it, and removes it. */
export async function remove(container: FoundContainer, why: string, context: DeployContext): Promise<void> {
  const stopped = await stop(container, context);
  await context.engine.remove(container.id);
  context.progress.done(displayName(container), `${stopped && `${stopped} and `}removed (${why})`);
}

/** Reads the containers again, and omits those that no longer exist. */
export async function refreshed(
  containers: readonly { readonly id: string }[],
  context: DeployContext,
): Promise<FoundContainer[]> {
  const ids = new Set(containers.map(({ id }) => id));
  return (await context.read()).containers.filter(({ id }) => ids.has(id));
}
