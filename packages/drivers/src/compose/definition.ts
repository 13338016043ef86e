/** Parses a Compose file as `docker compose config` prints it. */

import { CliError, ORDERS } from '@rollcall/deploy';
import * as v from 'valibot';

const text = v.nullish(v.string());
const address = v.nullish(v.object({ ipv4_address: text, ipv6_address: text }));

export const CONDITIONS = ['service_started', 'service_healthy', 'service_completed_successfully'] as const;
const dependency = v.object({ condition: v.picklist(CONDITIONS), required: v.optional(v.boolean(), true) });
const hooks = v.nullish(v.array(v.unknown()));
const fileReferences = v.nullish(v.array(v.object({ source: v.string() })));
const fileDefinitions = v.nullish(v.record(v.string(), v.object({ file: text })));
const resources = v.nullish(v.record(v.string(), v.nullish(v.object({ name: text }))));

const serviceDefinition = v.object({
  image: text,
  build: v.nullish(v.record(v.string(), v.unknown())),
  platform: text,
  pull_policy: text,
  container_name: text,
  hostname: text,
  network_mode: text,
  networks: v.nullish(v.record(v.string(), address)),
  environment: v.nullish(v.record(v.string(), text)),
  ports: v.nullish(v.array(v.object({ published: v.nullish(v.union([v.string(), v.number()])) }))),
  depends_on: v.nullish(v.record(v.string(), dependency)),
  deploy: v.nullish(
    v.object({ update_config: v.nullish(v.object({ order: v.nullish(v.picklist(ORDERS)) })) }),
  ),
  pre_start: hooks,
  post_start: hooks,
  pre_stop: hooks,
  secrets: fileReferences,
  configs: fileReferences,
});

const projectDefinition = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    name: v.string(),
    services: v.record(v.string(), serviceDefinition),
    secrets: fileDefinitions,
    configs: fileDefinitions,
    volumes: resources,
    networks: resources,
  }),
);

export type ServiceDefinition = v.InferOutput<typeof serviceDefinition>;
export type ProjectDefinition = v.InferOutput<typeof projectDefinition>;

/** @throws CliError `COMPOSE_FAILED` */
export function parseProject(json: string): ProjectDefinition {
  const parsed = v.safeParse(projectDefinition, json);
  if (parsed.success) return parsed.output;
  const [{ message, path }] = parsed.issues;
  const where = path?.map(({ key }) => String(key)).join('.');
  const problem = `\`docker compose config\` printed unexpected output${where ? ` at ${where}` : ''}`;
  throw new CliError('COMPOSE_FAILED', `${problem}: ${message}`, {
    advice: 'Try another version of Docker Compose.',
  });
}

/** A service that another one has under `depends_on`. */
export type Dependency = { readonly service: string } & v.InferOutput<typeof dependency>;

/** The direct and indirect dependencies of some services, each after its own, without these services themselves. */
export function dependenciesOf(services: readonly string[], project: ProjectDefinition): Dependency[] {
  const ordered = new Map<string, Dependency>();
  const visited = new Set<string>();
  const visit = (dependent: string) => {
    if (visited.has(dependent)) return;
    visited.add(dependent);
    for (const [service, wanted] of Object.entries(project.services[dependent]?.depends_on ?? {})) {
      // An optional one is absent when its profile is not active.
      if (!Object.hasOwn(project.services, service)) continue;
      visit(service);
      // With several dependents, the strictest condition applies.
      const { condition, required } = ordered.get(service) ?? wanted;
      const isStricter = CONDITIONS.indexOf(wanted.condition) > CONDITIONS.indexOf(condition);
      ordered.set(service, {
        service,
        condition: isStricter ? wanted.condition : condition,
        required: required || wanted.required,
      });
    }
  };
  for (const service of services) visit(service);
  return [...ordered.values()].filter(({ service }) => !services.includes(service));
}

/** Whether another service waits for this one to complete, as for a migration. */
export function isJob(service: string, { services }: Pick<ProjectDefinition, 'services'>): boolean {
  return Object.values(services).some(
    ({ depends_on }) => depends_on?.[service]?.condition === 'service_completed_successfully',
  );
}

/** What only takes effect when Compose itself starts a container of a service; undefined when there is nothing. */
export function needsComposeToStart(service: string, project: ProjectDefinition): string | undefined {
  const definition = project.services[service] ?? {};
  const hook = (['pre_start', 'post_start'] as const).find((key) => definition[key]?.length);
  if (hook !== undefined) return `\`${hook}\``;
  for (const kind of ['secrets', 'configs'] as const) {
    const inline = definition[kind]?.find(({ source }) => !project[kind]?.[source]?.file);
    if (inline) return `\`${kind}\` that are not files (${inline.source})`;
  }
  return undefined;
}

/** Returns why a service cannot run two containers at once, as a phrase that follows "it"; undefined if it can. */
export function singletonReason(definition: ServiceDefinition): string | undefined {
  const { container_name, hostname, network_mode, networks, environment, ports } = definition;
  if (container_name) return `has the fixed \`container_name\` ${container_name}`;
  // The newer node would get the requests before it is ready.
  const node = environment?.['ROLLCALL_NODE'] || hostname;
  if (node) return `has the fixed node name ${node}`;
  const port = ports?.map(({ published }) => String(published ?? '')).find(isOnePort);
  if (port !== undefined) return `publishes the port ${port}`;
  if (network_mode && network_mode !== 'bridge') return `has \`network_mode: ${network_mode}\``;
  const fixed = Object.values(networks ?? {}).flatMap(
    (each) => each?.ipv4_address || each?.ipv6_address || [],
  );
  return fixed.length > 0 ? `has the fixed address ${fixed[0]}` : undefined;
}

/** The engine picks a free port from a range, and 0 means any port. */
function isOnePort(published: string): boolean {
  return /^\d+$/.test(published) && Number(published) !== 0;
}
