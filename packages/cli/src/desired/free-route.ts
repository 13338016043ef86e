import {
  balancerViews,
  CliError,
  type Cluster,
  type Environment,
  NO_PORT,
  readBalancers,
  routesVariable,
  serviceNodes,
  type Workload,
} from '@rollcall/deploy';
import { DEFAULT_ROUTE } from '@rollcall/membership';

/**
 * Rejects a new service without a route if another service holds the default route, because it would receive no
 * requests. With an explicit `--route /`, it may wait for that route.
 *
 * @throws CliError `ROUTE_REFUSED`
 */
export async function requireFreeRoute(
  services: readonly Workload[],
  { containers, engine }: Pick<Cluster, 'containers' | 'engine'>,
): Promise<void> {
  for (const { service, count, spec } of services) {
    const isNew = count > 0 && serviceNodes(containers, service).length === 0;
    if (!isNew || spec.routes) continue;
    const variables = { ...(await engine.imageVariables(spec.image)), ...spec.env };
    if (variables['ROLLCALL_PORT'] === NO_PORT || !hasOnlyDefaultRoute(variables)) continue;
    const views = balancerViews(await readBalancers(engine, containers));
    const known = [...views.values()].flatMap((view) => view?.services ?? []);
    const holder = known.find(({ routes }) => routes.includes(DEFAULT_ROUTE))?.service;
    if (holder === undefined || holder === service) continue;
    throw new CliError(
      'ROUTE_REFUSED',
      `${service} needs a route, because all requests already go to ${holder}`,
      {
        advice: `Add one with --route HOST, HOST/PATH, /PATH or tcp:PORT, such as --route ${service}.example.com.`,
      },
    );
  }
}

function hasOnlyDefaultRoute({ [routesVariable.name]: text = '' }: Environment): boolean {
  const routes = routesVariable.parse(text) ?? routesVariable.fallback;
  return routes.every((route) => route === DEFAULT_ROUTE);
}
