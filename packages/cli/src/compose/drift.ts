import type { Work } from '../cluster/work.ts';
import { composedContainers } from './origin.ts';
import type { Compose } from './program.ts';

/**
 * Names the services that `docker compose up` would create or recreate, and that a deploy leaves alone because it
 * cannot do that without downtime. Only Compose can tell, so this reads its dry run.
 *
 * @returns a warning for each
 */
export async function driftWarnings(
  services: readonly string[],
  compose: Compose,
  work: Work,
): Promise<string[]> {
  const cluster = await work.read();
  const existing = services.filter((service) => composedContainers([service], cluster).length > 0);
  const plan = existing.length > 0 ? await compose.dryRun(existing, work.name, work.engine.variables) : '';
  const recreated = new Set([...plan.matchAll(/Container (\S+)\s+Recreate\b/g)].map(([, name]) => name));
  return services.flatMap((service) => {
    const command = `\`docker compose up -d --no-deps ${service}\``;
    if (!existing.includes(service)) return [`${service} has no container. ${command} starts it.`];
    if (!composedContainers([service], cluster).some(({ name }) => recreated.has(name))) return [];
    return [
      `${service} differs from the Compose file and was not replaced. ${command} replaces it, with downtime.`,
    ];
  });
}
