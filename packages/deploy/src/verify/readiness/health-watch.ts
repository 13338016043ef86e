import type { ContainerHealth } from '../../engine/engine.ts';
import { isOwnCheck } from '../../engine/health-file.ts';
import { displayName, type FoundContainer } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import type { DeployContext } from '../../state/context.ts';
import { within } from '../../support/async.ts';
import { logExcerpt } from './log-excerpt.ts';
import type { NotReady } from './not-ready.ts';

type Context = Pick<DeployContext, 'engine' | 'clock'>;

const OUTPUT_LENGTH_MAX = 300;

/**
 * Keeps a container whose custom HEALTHCHECK fails from replacing one that is healthy. The engine may run the first
 * check only after minutes, so this runs the check's command itself until it passes once.
 */
export class HealthWatch {
  readonly #context: Context;
  readonly #passed = new Set<string>();
  /** The containers without a custom check, which need not be inspected again. */
  readonly #unchecked = new Set<string>();
  /** The services with an unhealthy old node: their new nodes are no worse for failing the check. */
  readonly #exempt: ReadonlySet<string | undefined>;

  /** @param old the nodes that are about to be replaced */
  static async start(old: readonly FoundContainer[], context: Context): Promise<HealthWatch> {
    const healths = await Promise.all(old.map(({ id }) => context.engine.health(id)));
    const unhealthy = old.filter(
      (node, index) => node.state === 'running' && healths[index]?.status === 'unhealthy',
    );
    return new HealthWatch(context, new Set(unhealthy.map(({ service }) => service)));
  }

  private constructor(context: Context, exempt: ReadonlySet<string | undefined>) {
    this.#context = context;
    this.#exempt = exempt;
  }

  /**
   * @returns the nodes whose check has not passed yet
   * @throws CliError `NOT_READY` when the engine has marked one unhealthy
   */
  async check(nodes: readonly FoundContainer[]): Promise<NotReady[]> {
    const checked = nodes.filter(({ id, service }) => !this.#exempt.has(service) && !this.#unchecked.has(id));
    return (await Promise.all(checked.map((node) => this.#checkOne(node)))).flat();
  }

  async #checkOne(container: FoundContainer): Promise<NotReady[]> {
    const { id, node } = container;
    const health = await this.#context.engine.health(id);
    if (!health) return [];
    if (isOwnCheck(health.command)) {
      this.#unchecked.add(id);
      return [];
    }
    const isUnhealthy = health.status === 'unhealthy';
    if (!isUnhealthy && (health.status === 'healthy' || this.#passed.has(id))) return [];
    // The engine's verdict may date from before the app had started, so it only counts if the check still fails.
    const problem = await this.#run(id, health);
    if (problem === undefined) {
      this.#passed.add(id);
      return [];
    }
    const why = `its health check fails: ${problem}`;
    if (!isUnhealthy) return [{ node, why, isRejected: false, isUnreachable: false }];
    const advice = [
      `${displayName(container)}: ${why}`,
      ...(await logExcerpt(container, this.#context.engine)),
    ];
    throw new CliError('NOT_READY', `Docker has marked ${displayName(container)} unhealthy`, { advice });
  }

  /** @returns why the check failed; undefined when it passed */
  async #run(id: string, { command, timeoutMs }: ContainerHealth): Promise<string | undefined> {
    const { engine, clock } = this.#context;
    const result = await within(clock, timeoutMs, engine.exec(id, command));
    if (!result) return 'it did not finish';
    return result.exitCode === 0
      ? undefined
      : shortened(result.stdout + result.stderr, `exit code ${result.exitCode}`);
  }
}

function shortened(output: string, otherwise: string): string {
  return output.replace(/\s+/g, ' ').trim().slice(0, OUTPUT_LENGTH_MAX) || otherwise;
}
