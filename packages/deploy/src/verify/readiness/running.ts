import type { ContainerLife, Engine } from '../../engine/engine.ts';
import { displayName, type FoundContainer } from '../../model/container.ts';
import { CliError } from '../../model/errors.ts';
import { timesText } from '../../state/exits.ts';
import { type Clock, poll } from '../../support/async.ts';
import { logExcerpt } from './log-excerpt.ts';

/** The engine reports a restarted container's exit code only after its next exit. This is how long to wait for that. */
const NEXT_END_MS = 3_000;
const POLL_MS = 50;

/** Checks that containers keep running. */
export class RunningWatch {
  readonly #engine: Engine;
  readonly #clock: Clock;
  /** How often the engine had restarted each at the first check, for whatever reason. */
  readonly #restarts = new Map<string, number>();

  constructor({ engine, clock }: { readonly engine: Engine; readonly clock: Clock }) {
    this.#clock = clock;
    this.#engine = engine;
  }

  /**
   * Returns the containers of the nodes, which must all be running.
   *
   * @throws CliError `NODE_DOWN`
   */
  async require(nodes: readonly string[], containers: readonly FoundContainer[]): Promise<FoundContainer[]> {
    const found = nodes.map((node) => {
      const container = containers.find((each) => each.node === node);
      if (container) return container;
      throw new CliError('NODE_DOWN', `${node} was removed by another program`);
    });
    await Promise.all(found.map((container) => this.#requireOne(container)));
    return found;
  }

  async #requireOne(container: FoundContainer): Promise<void> {
    const { id, name } = container;
    const node = displayName(container);
    const life = await this.#engine.life(id);
    if (life.state === 'paused') {
      throw new CliError('NODE_DOWN', `${node} is paused`, {
        advice: `Resume it with \`docker unpause ${name}\`.`,
      });
    }
    const before = this.#restarts.get(id) ?? life.restarts;
    this.#restarts.set(id, before);
    if (life.state === 'running' && life.restarts === before) return;
    const { state, exitCode, restarts } = await this.#ended(id, life);
    const how = state === 'running' ? 'and was restarted' : `with exit code ${exitCode}`;
    const times = timesText(restarts - before);
    throw new CliError('NODE_DOWN', `${node} exited ${how}${times}`, {
      advice: await logExcerpt(container, this.#engine),
    });
  }

  /** Returns the container's state after its next exit, or its current state if it keeps running. */
  async #ended(id: string, first: ContainerLife): Promise<ContainerLife> {
    let life = first;
    await poll({ clock: this.#clock }, { everyMs: POLL_MS, timeoutMs: NEXT_END_MS }, async () => {
      if (life.state === 'running') life = await this.#engine.life(id);
      return life.state !== 'running';
    });
    return life;
  }
}
