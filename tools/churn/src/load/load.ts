import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { Cluster } from '@rollcall/testkit';
import { programCode } from '../program.ts';
import { Ledger } from './ledger.ts';
import type { Lag, LoadOptions, SenderOutput } from './record.ts';

export interface LoadResult {
  /** Every request that was sent. */
  readonly ledger: Ledger;
  readonly lag: Lag;
}

/** A running sender process, on this machine or in a container. */
interface Sender {
  /** Closing this stream stops the sender, which exits once all requests in flight have finished. */
  readonly input: Writable;
  /** The lines of stdout. If the sender crashes, iteration throws an error with its stderr. */
  readonly output: AsyncIterable<string>;
}

/** A load generator that sends requests at a fixed rate and records each outcome. */
export class Load {
  /** The requests that have finished so far. */
  readonly ledger = new Ledger();
  /** Resolves after `stop()`, or rejects as soon as the sender crashes. */
  readonly result: Promise<LoadResult>;
  readonly #sender: Sender;

  /** Sends requests from this machine, for example to published ports. */
  static async start(options: LoadOptions): Promise<Load> {
    return new Load(senderHere(await argumentsFor(options)));
  }

  /** Sends requests from inside a cluster's network, to container addresses. */
  static async startInside(cluster: Pick<Cluster, 'stage' | 'network'>, options: LoadOptions): Promise<Load> {
    return new Load(await senderInside(cluster, await argumentsFor(options)));
  }

  private constructor(sender: Sender) {
    this.#sender = sender;
    this.result = this.#follow();
    // Prevent an unhandled rejection. `stop()` reports the error.
    this.result.catch(() => undefined);
  }

  /** Stops sending and waits for the requests in flight. It is idempotent. */
  async stop(): Promise<LoadResult> {
    this.#sender.input.end();
    return await this.result;
  }

  async #follow(): Promise<LoadResult> {
    for await (const line of this.#sender.output) {
      const { records, lag }: SenderOutput = JSON.parse(line);
      this.ledger.add(records);
      if (lag) return { ledger: this.ledger, lag };
    }
    throw new Error('the load generator exited before it was stopped');
  }
}

/** Returns the `node` arguments that run the sender. */
async function argumentsFor(options: LoadOptions): Promise<string[]> {
  const code = await programCode('@rollcall/churn/sender');
  return ['--input-type=module', '--eval', code, JSON.stringify(options)];
}

function senderHere(args: readonly string[]): Sender {
  const child = spawn(process.execPath, args);
  // The sender may exit before its stdin is closed.
  child.stdin.on('error', () => {});
  const output = async function* () {
    const ended = once(child, 'exit');
    const errors = text(child.stderr);
    yield* createInterface({ input: child.stdout });
    throw new Error(`the load generator exited with ${(await ended)[0]}: ${await errors}`);
  };
  return { input: child.stdin, output: output() };
}

async function senderInside(
  { stage, network }: Pick<Cluster, 'stage' | 'network'>,
  args: readonly string[],
): Promise<Sender> {
  // This image contains Node, and is available wherever a test cluster runs.
  const image = 'rollcall/webapp';
  const cmd = ['node', ...args];
  const container = await stage.create({ image, cmd, network, healthCheck: 'never', attachable: true });
  const attached = await container.attach();
  await container.start().catch((error) => {
    attached.input.destroy();
    throw error;
  });
  const output = async function* () {
    const errors: string[] = [];
    for await (const { stream, text: line } of attached.output) {
      if (stream === 'stdout') yield line;
      else errors.push(line);
    }
    throw new Error(`the load generator exited with ${await container.waitForExit()}: ${errors.join('\n')}`);
  };
  return { input: attached.input, output: output() };
}
