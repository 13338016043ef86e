import { changedEnvironment, changedRunSettings } from '@rollcall/app-file';
import {
  CliError,
  currentPrefix,
  DEFAULT_SERVICE,
  type Environment,
  type FoundContainer,
  groupBySlot,
  isPlaceholder,
  NO_PORT,
  newestNode,
  type RunOptions,
  type Spec,
  serviceNames,
  serviceNodes,
  type Workload,
  withoutRunSettings,
} from '@rollcall/deploy';
import { requireOneCommand } from '@rollcall/drivers';

/** The command-line options for a service's nodes. Omitted options keep their current values. */
export interface NodeOptions {
  readonly run?: RunOptions;
  readonly nodes?: number | undefined;
  readonly image?: string | undefined;
  readonly env?: Environment | undefined;
  readonly unset?: readonly string[] | undefined;
  readonly routes?: readonly string[] | undefined;
  readonly prefix?: string | undefined;
  /** Changes to the settings of the service, which `withSettings` makes. */
  readonly settings?: readonly string[] | undefined;
  /** Maps the names of the secrets on the command line to version IDs. */
  readonly secrets?: Environment | undefined;
}

/** The defaults for a new service. */
export const DEFAULT_NODES = { count: 2, image: 'rollcall/webapp' };

/**
 * Returns the services that `up` changes: the named one, `web` if there are only node options, and otherwise all.
 */
export function affectedServices(
  named: string | undefined,
  options: NodeOptions,
  containers: readonly FoundContainer[],
): string[] {
  if (named !== undefined) return [named];
  const existing = serviceNames(containers);
  const { run = {}, ...others } = options;
  return hasValues(run) || hasValues(others) || existing.length === 0 ? [DEFAULT_SERVICE] : existing;
}

/**
 * The nodes that a service should have, without the ID of their image.
 *
 * @throws CliError `USAGE` for options that contradict each other
 */
export function desiredNodes(
  service: string,
  options: NodeOptions,
  containers: readonly FoundContainer[],
): Pick<Workload, 'service' | 'count' | 'prefix' | 'spec'> {
  const before = newestNode(containers, service)?.spec;
  const { image = before?.image ?? DEFAULT_NODES.image, env: set, unset } = options;
  const original = specBefore(containers, service);
  const isChanged = [set, unset, options.settings].some((value) => value !== undefined);
  const env = isChanged ? changedEnvironment({ set, unset }, original?.env) : (before?.env ?? {});
  const { run: changes = {}, secrets } = options;
  const run = changedRunSettings(changes, secrets, hasValues(changes) ? original : before);
  requireOneCommand({ env, ...run });
  const isWorker = env['ROLLCALL_PORT'] === NO_PORT;
  if (isWorker && options.routes) {
    throw new CliError('USAGE', `${service} is a worker (ROLLCALL_PORT=none), so it cannot have a --route`);
  }
  const routes = isWorker ? undefined : (options.routes ?? before?.routes);
  // What an app file has set, and no option changes, is kept.
  const { routes: _routes, ...kept } = withoutRunSettings<Partial<Spec>>(before ?? {});
  return {
    service,
    count: options.nodes ?? currentCount(serviceNodes(containers, service)),
    prefix: options.prefix ?? currentPrefix(containers, service),
    spec: { ...kept, image, env, service, ...(routes && { routes }), ...run },
  };
}

/**
 * Returns the spec from before an interrupted update, so that the same command resumes the update and a different one
 * need not revert it.
 */
function specBefore(containers: readonly FoundContainer[], service: string): Spec | undefined {
  const newest = newestNode(containers, service);
  const replaced = containers.find((each) => each.slot === newest?.slot && each.id !== newest?.id);
  return (replaced ?? newest)?.spec;
}

function currentCount(nodes: readonly FoundContainer[]): number {
  if (nodes.length === 0) return DEFAULT_NODES.count;
  return groupBySlot(nodes.filter((each) => !isPlaceholder(each))).length;
}

function hasValues(options: object): boolean {
  return Object.values(options).some((value) => value !== undefined);
}
