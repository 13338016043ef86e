import { CliError, composedContainers, type DeployContext } from '@rollcall/deploy';
import { isJob, type ProjectDefinition } from './definition.ts';
import type { Compose } from './program.ts';

/**
 * Names the services that `docker compose up` would create or recreate, and that a deploy leaves alone because it
 * cannot do that without downtime. Only Compose can tell, so this reads its dry run.
 *
 * @returns a warning for each
 */
export async function driftWarnings(
  deployed: readonly string[],
  project: ProjectDefinition,
  compose: Compose,
  context: DeployContext,
): Promise<string[]> {
  const services = Object.keys(project.services);
  const others = services.filter((service) => !deployed.includes(service) && !isJob(service, project));
  if (others.length === 0) return [];
  let plan: string;
  try {
    // With all services, because some versions of Compose hash `depends_on` without the services that are left out.
    plan = await compose.dryRun(services, context.name, context.engine.variables);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return [`${others.join(', ')} could not be compared with the Compose file: ${error.message}.`];
  }
  const recreated = new Set([...plan.matchAll(/Container (\S+)\s+Recreate\b/g)].map(([, name]) => name));
  const cluster = await context.read();
  return others.flatMap((service) => {
    const containers = composedContainers([service], cluster);
    const command = `\`docker compose up -d --no-deps ${service}\``;
    if (containers.length === 0) return [`${service} has no container. ${command} starts it.`];
    if (!containers.some(({ name }) => recreated.has(name))) return [];
    return [
      `${service} differs from the Compose file and was not replaced. ${command} replaces it, with downtime.`,
    ];
  });
}

/**
 * Newer versions of Compose recreate a changed network before they create any container, and stop its members for that.
 *
 * @throws CliError `COMPOSE_UNFIT`, `COMPOSE_FAILED`
 */
export async function requireStableNetworks(
  services: readonly string[],
  compose: Compose,
  { name, engine }: DeployContext,
): Promise<void> {
  const [, network] =
    /Network (\S+)\s+Remov/.exec(await compose.dryRun(services, name, engine.variables)) ?? [];
  if (network === undefined) return;
  throw new CliError(
    'COMPOSE_UNFIT',
    `Compose would recreate the network ${network}, which stops its containers`,
    {
      advice: 'Apply that change with `docker compose up -d`, with downtime.',
    },
  );
}
