import { changedEnvironment } from '@rollcall/app-file';
import {
  type App,
  CliError,
  DEFAULT_SERVICE,
  type Environment,
  type FoundContainer,
  type Spec,
} from '@rollcall/deploy';
import { settings } from '@rollcall/handler';
import { DEFAULT_GOSSIP_PORT } from '@rollcall/membership';

/** The command-line options for a sidecar. Omitted options keep their current values. */
export interface SidecarOptions {
  readonly port: number | undefined;
  readonly check: string | undefined;
  readonly service: string | undefined;
  readonly routes: Spec['routes'] | undefined;
  readonly env: Environment | undefined;
  readonly unset: readonly string[] | undefined;
}

/**
 * The spec of a sidecar.
 *
 * @param before the spec of the sidecar that it replaces
 * @param others the other sidecars of the same app, in any cluster: they share its network, so each needs a gossip port
 *   of its own
 * @throws CliError `USAGE` when its port was never given
 */
export function sidecarSpec(
  node: string,
  image: string,
  app: App,
  options: SidecarOptions,
  before: Spec | undefined,
  others: readonly FoundContainer[],
): Spec {
  const { port, check, unset } = options;
  const set: Environment = {
    ...options.env,
    [settings.node.name]: node,
    ...(port !== undefined && { ROLLCALL_PORT: String(port) }),
    ...(check !== undefined && { ROLLCALL_CHECK: check }),
  };
  const env = changedEnvironment({ set, unset }, before?.env);
  if (env['ROLLCALL_PORT'] === undefined) {
    throw new CliError(
      'USAGE',
      '--port is missing; specify the port that the app listens on in its container',
    );
  }
  const routes = options.routes ?? before?.routes;
  return {
    image,
    env: { ...env, ...gossipVariables(env, others) },
    service: options.service ?? before?.service ?? DEFAULT_SERVICE,
    ...(routes && { routes }),
    app,
  };
}

/**
 * Chooses a gossip port that no other sidecar uses. Seeds then need an explicit port, because they default to this one.
 */
function gossipVariables(env: Environment, others: readonly FoundContainer[]): Environment {
  const { gossipPort, join } = settings;
  const portOf = (each: Environment) => Number(each[gossipPort.name] ?? DEFAULT_GOSSIP_PORT);
  const taken = others.map(({ spec }) => portOf(spec?.env ?? {}));
  let port = portOf(env);
  while (taken.includes(port)) port += 1;
  if (port === DEFAULT_GOSSIP_PORT) return {};
  const seeds = join.fallback.map((name) => `${name}:${DEFAULT_GOSSIP_PORT}`).join();
  return { [gossipPort.name]: String(port), [join.name]: env[join.name] ?? seeds };
}
