/** Actions on one container. */

import { healthOverride } from '../engine/health-file.ts';
import { resolveUserId } from '../engine/user.ts';
import {
  type DesiredContainer,
  displayName,
  type FoundContainer,
  isLive,
  type OneOff,
} from '../model/container.ts';
import { containerEndpoints, type Endpoint } from '../model/endpoints.ts';
import { CliError } from '../model/errors.ts';
import { restartPolicyOf } from '../model/extra-settings.ts';
import { allowsFinishing, runsImageServer, STOPPED_EXIT_CODE, watchedCommand } from '../model/finishing.ts';
import { isLeaving, leavingContainers, plainContainers } from '../model/labels.ts';
import { inheritedNetworks } from '../model/networks.ts';
import { choosePeers, peerServices } from '../model/peers.ts';
import { shortImage } from '../model/release-name.ts';
import { allContainers } from '../state/cluster.ts';
import type { DeployContext } from '../state/context.ts';
import { killedText } from '../state/exits.ts';
import { requireRunnable } from '../state/require-runnable.ts';
import { collectSecrets, secretAccess, secretPath } from '../state/secrets.ts';
import { inheritedVolumes } from '../state/volumes/inherited.ts';
import { inheritState } from './balancer-state.ts';
import { runPostStart, runPreStop } from './container-hooks.ts';
import { openPorts } from './holders.ts';
import type { StepContext } from './step-context.ts';
import type { ContainerRef } from './steps.ts';

/** Creates a container, and does not start it. @returns its ID */
export async function create(container: DesiredContainer, context: DeployContext): Promise<string> {
  const { engine, name } = context;
  const containers = container.role === 'plain' ? plainContainers(context) : context.containers;
  const imageVolumes = await engine.imageVolumes(container.imageId);
  const volumes = context.renewsVolumes ? {} : inheritedVolumes(container, imageVolumes, containers);
  // An earlier step may have replaced them.
  const peers =
    peerServices(container.spec).length > 0 &&
    choosePeers(container.spec, plainContainers(await context.read()));
  const finishing = await finishingOf(container, context);
  const id = await engine.create(name, {
    ...container,
    ...finishing,
    inheritedVolumes: { ...volumes, ...container.inheritedVolumes },
    ...(peers && { peers }),
  });
  try {
    const networks = [...(container.spec.networks ?? [])];
    for (const network of container.oneOff?.isIsolated
      ? []
      : inheritedNetworks(container, name, containers)) {
      // It may have been removed since the user connected it.
      if (await engine.network(network)) networks.push(network);
    }
    const [, ...endpoints] = containerEndpoints(
      { ...container, spec: { ...container.spec, networks } },
      name,
    );
    await prepare(id, container, endpoints, context);
    if (container.role === 'balancer') await inheritState(id, context);
  } catch (error) {
    await engine.remove(id);
    throw error;
  }
  return id;
}

async function finishingOf(
  { role, spec, imageId, oneOff }: DesiredContainer,
  { engine }: DeployContext,
): Promise<Pick<DesiredContainer, 'finishing' | 'watchedCommand'>> {
  if (role !== 'plain' || oneOff || !allowsFinishing(spec)) return {};
  const [image, history] = await Promise.all([engine.finishedImage(imageId), engine.imageHistory(imageId)]);
  if (!image) return { finishing: 'unwatched' };
  if (spec.extras?.restartPolicy !== 'no' && runsImageServer(spec, image.config, history)) return {};
  const command = watchedCommand(spec, image.config);
  return command && (await engine.shellArchitecture(imageId))
    ? { finishing: 'watched', watchedCommand: command }
    : { finishing: 'unwatched' };
}

/** Adds the files and networks that the engine does not accept at creation. */
async function prepare(
  id: string,
  { role, spec, oneOff }: Pick<FoundContainer, 'role' | 'spec'> & Pick<DesiredContainer, 'oneOff'>,
  endpoints: readonly Endpoint[],
  { engine, keyFile, secrets }: DeployContext,
): Promise<void> {
  let resolving: Promise<number> | undefined;
  const userId = () => (resolving ??= resolveUserId(engine, id));
  // Only the user that the container runs as can read it.
  if (keyFile && role !== 'plain') await engine.putFile(id, { ...(await keyFile()), owner: await userId() });
  for (const [name, version] of Object.entries(spec?.secrets ?? {})) {
    const content = secrets.get(version);
    const path = secretPath(name);
    if (!content || !spec || spec.extras?.mountedFiles?.[path]) continue;
    const { mode, uid = await userId(), gid = 0 } = secretAccess(spec, name);
    await engine.putFile(id, { path, content, mode, owner: uid, group: gid });
  }
  const health = role === 'backend' && spec && !oneOff && healthOverride(spec);
  if (health) await engine.putFile(id, health);
  for (const endpoint of endpoints) await engine.connect(endpoint.network, id, endpoint);
}

/** Starts a container, and the port holders of a balancer, unless they are running. */
export async function start(container: FoundContainer, context: StepContext): Promise<void> {
  const { id, role, spec } = container;
  if (role === 'balancer') await openPorts(id, context);
  // It has the policy of a server by now, or gets it when it is ready.
  if (isLive(container) && container.finishing === 'unwatched') return;
  await restoreRestartPolicy(container, context);
  if (isLive(container)) return;
  // The command that created it may have been interrupted before this.
  if (spec?.runtime && container.state === 'created') await context.engine.installRuntime?.(id, spec.runtime);
  const endpoints = spec ? containerEndpoints({ ...container, spec }, context.name) : [];
  const missing = endpoints.slice(1).filter(({ network }) => !container.networks.includes(network));
  await prepare(id, container, missing, context);
  await context.engine.start(id);
  await afterStart(container, context);
  context.progress.done(
    displayName(container),
    container.state === 'created' && spec ? `started from ${shortImage(spec.image)}` : 'started',
  );
}

/** A container starts with new namespaces, and those that shared its old ones have to follow it. */
async function afterStart(container: FoundContainer, context: StepContext): Promise<void> {
  context.journal.started.add(container.id);
  await runPostStart(container, context);
  const sharing = plainContainers(context).filter(({ peerIds }) => peerIds?.includes(container.id));
  for (const each of (await refreshed(sharing, context)).filter(isLive)) await stopAndStart(each, context);
}

/** Stops a container, which drains it. @returns a summary for the progress line; empty if it was not running */
export async function stop(container: FoundContainer, context: DeployContext): Promise<string> {
  const { engine, progress } = context;
  const { id, role } = container;
  // The engine would start one that is restarting again, alongside its successor.
  if (container.state === 'restarting') await engine.stop(id);
  // A leaving worker may have been killed while no command was waiting for it.
  if (!isLive(container) && !isLeaving(container)) return '';
  progress.waiting(`${displayName(container)} to finish its requests and stop`, undefined, container.service);
  await runPreStop(container, context);
  await engine.stop(id);
  // The command that waits for a leaving worker may have removed it by now.
  const life = await engine
    .life(id)
    .catch((error: unknown) => (isLeaving(container) ? undefined : Promise.reject(error)));
  if (!life) return 'stopped';
  const { exitCode } = life;
  const killed = killedText(container, life);
  if (killed) progress.warn(`${displayName(container)} ${killed}`);
  const isClean = exitCode === 0 || (role === 'plain' && exitCode === STOPPED_EXIT_CODE);
  return `${role === 'backend' ? 'drained, ' : ''}stopped${isClean ? '' : `, ${exitText(exitCode)},`}`;
}

/** An interruption is not checked for in between, because it would leave the container stopped. */
export async function stopAndStart(container: FoundContainer, context: StepContext): Promise<void> {
  await stop(container, context);
  await restoreRestartPolicy(container, context);
  await context.engine.start(container.id);
  await afterStart(container, context);
  context.progress.done(container.node, 'restarted');
}

/** Reverts that part of the `retire` operation. */
async function restoreRestartPolicy(
  { id, role, spec, compose, finishing }: FoundContainer,
  { engine, journal }: StepContext,
): Promise<void> {
  const policy = compose ? journal.restartPolicies.get(id) : restartPolicyOf(spec?.extras, finishing);
  if (role !== 'balancer' && policy !== undefined) await engine.setRestartPolicy(id, policy);
}

function exitText(exitCode: number): string {
  if (exitCode === 70) return 'but some of its processes had to be killed (70)';
  if (exitCode === 137) return 'but it had to be killed (137)';
  return `with exit code ${exitCode}`;
}

/** Reads containers again, and omits those that do not exist. */
export async function refreshed(
  containers: readonly ContainerRef[],
  context: DeployContext,
): Promise<FoundContainer[]> {
  if (containers.length === 0) return [];
  const cluster = await context.read();
  const wanted = new Set(containers.map(({ node, id = node }) => id));
  return [...allContainers(cluster), ...leavingContainers(cluster)].filter(
    ({ id, node }) => wanted.has(id) || wanted.has(node),
  );
}

/** @throws CliError `NODE_DOWN` */
export async function requireExisting(
  container: ContainerRef,
  context: DeployContext,
): Promise<FoundContainer> {
  const [found] = await refreshed([container], context);
  if (found) return found;
  throw new CliError('NODE_DOWN', `${container.node} was removed by another program`);
}

/**
 * Creates a one-off container, and does not start it. It gets no gossip key. With a slot, it shares the anonymous
 * volumes of that slot's node, which are not removed with it.
 *
 * @returns its ID
 * @throws CliError also `NETWORK_ABSENT`, `SECRET_ABSENT`
 */
export async function createOneOff(
  container: DesiredContainer & { readonly oneOff: OneOff },
  context: DeployContext,
): Promise<string> {
  const { engine } = context;
  await requireRunnable([container.spec], engine);
  const secrets = await collectSecrets([container.spec], context.secrets, allContainers(context), engine);
  return await create(container, { ...context, secrets, keyFile: undefined });
}
