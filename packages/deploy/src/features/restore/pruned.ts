/** Brings back the containers that a restore has stopped, if `docker system prune` has removed them meanwhile. */

import { create } from '../../execute/containers.ts';
import type { StepContext } from '../../execute/step-context.ts';
import type { FoundContainer, Spec } from '../../model/container.ts';
import { isRecoverable } from '../../model/errors.ts';
import { networkLabels } from '../../model/labels.ts';
import { isAnonymous } from '../../model/mounts.ts';
import type { Placement } from '../../plan/scheduler.ts';
import type { Cluster } from '../../state/cluster.ts';
import { allContainers } from '../../state/cluster.ts';
import { restoreMarker } from '../../state/markers.ts';
import { markPending, NO_RELEASE } from '../../state/pending.ts';
import { History } from '../../state/releases/history.ts';
import { collectSecrets } from '../../state/secrets.ts';
import { containersOf } from '../../state/workload.ts';
import { msg, suggest } from '../../support/message.ts';
import type { RestoreRecord, Writer, WriterWorkload } from './record.ts';

export function describeContainers(containers: readonly FoundContainer[]): Writer['containers'] {
  return containers.flatMap(({ node, slot, spec, imageId, mounts }) => {
    const volumes = mounts.filter(isAnonymous).map(({ source, path }) => [path, `${source}:${path}`]);
    return spec ? [{ node, slot, spec, imageId, inheritedVolumes: Object.fromEntries(volumes) }] : [];
  });
}

/** Labels must not hold secrets, so they go into the volume of the restore's marker, which only root can read. */
export async function keepSecrets({ writers }: RestoreRecord, context: StepContext): Promise<void> {
  const { name, engine } = context;
  const specs = writers.flatMap(({ containers = [] }) => containers.map(({ spec }) => spec));
  const secrets = await collectSecrets(specs, context.secrets, allContainers(context), engine);
  const files = new Map([...secrets].map(([version, content]) => [version, content.toString('base64')]));
  if (files.size > 0) await engine.volumes.writeFiles(restoreMarker(name), files);
}

/** @returns the placement with the containers as they are afterwards */
export async function recreatePruned(
  writers: readonly WriterWorkload[],
  placement: Placement,
  context: StepContext,
): Promise<Placement> {
  const { name, engine, progress } = context;
  const { observed, scheduler } = placement;
  const cluster = await context.read();
  const missing = writers
    .filter((writer) => !containersOf(writer, observed.containers).some((each) => scheduler?.owns(each)))
    .flatMap(({ role, containers = [] }) => containers.map((each) => ({ ...each, role })))
    .filter(({ node }) => !allContainers(cluster).some((each) => each.node === node));
  const stored = missing.length > 0 ? await engine.volumes.readFiles(restoreMarker(name)) : [];
  const secrets = new Map([...stored].map(([version, text]) => [version, Buffer.from(text, 'base64')]));
  for (const container of missing) {
    try {
      await ensureNetworks(container.spec, cluster);
      const imageId = await context.imageOf({
        ...container,
        imageId: await engine.imageId(container.imageId),
      });
      await create({ ...container, imageId }, { ...context, secrets });
      progress.done(container.node, 'created again, because it was removed while it was stopped');
    } catch (error) {
      if (!isRecoverable(error)) throw error;
      await markPending(await context.read(), (await History.read(cluster)).current?.number ?? NO_RELEASE);
      progress.warn(
        msg`${container.node} was removed, and cannot be created again: ${error.message}. Run ${suggest('deploy')}.`,
      );
    }
  }
  const tasks = observed.containers.filter((each) => scheduler?.owns(each));
  const own = allContainers(missing.length > 0 ? await context.read() : cluster).filter(
    (each) => !scheduler?.owns(each),
  );
  return { scheduler, observed: { ...observed, containers: [...tasks, ...own] } };
}

/** A prune also removes a network whose containers are all stopped. */
async function ensureNetworks({ extras }: Spec, { name, engine }: Cluster): Promise<void> {
  for (const { network, definition } of extras?.networks ?? [])
    if (definition && !(await engine.network(network)))
      await engine.createNetwork(network, networkLabels(name, definition), definition);
}
