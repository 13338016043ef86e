import { parseComposeOrigin } from '../model/compose-origin.ts';
import { CliError } from '../model/errors.ts';
import { msg, suggest } from '../support/message.ts';
import type { Cluster } from './cluster.ts';

/**
 * Rejects a cluster that Docker Compose manages, because the next `docker compose up` would revert any change.
 *
 * @throws CliError `MADE_BY_COMPOSE`
 */
export async function rejectComposeCluster({ name, engine, containers, all }: Cluster): Promise<void> {
  // A Compose project with the same name is unrelated to a cluster that `rollcall up` created.
  if (containers.length > 0) return;
  const composed = all.flatMap(({ imageId, labels }) => {
    const origin = parseComposeOrigin(labels);
    return origin?.project === name ? [{ imageId, origin }] : [];
  });
  const images = [...new Set(composed.map(({ imageId }) => imageId))];
  const areNodes = await Promise.all(images.map((id) => engine.hasRuntime(id)));
  if (!areNodes.includes(true)) return;
  const directory = composed[0]?.origin.directory;
  const compose = `docker compose -p ${name}`;
  throw new CliError('MADE_BY_COMPOSE', `the cluster "${name}" is managed by Docker Compose`, {
    advice: [
      `Use Compose${directory === undefined ? '' : ` in ${directory}`}:`,
      `\`${compose} up -d --scale SERVICE=3\` starts or scales nodes.`,
      msg`${suggest('deploy --compose')} replaces changed nodes with zero downtime.`,
      `\`${compose} down\` removes everything.`,
    ],
  });
}
