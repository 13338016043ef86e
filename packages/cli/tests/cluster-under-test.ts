import { readdir, readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { type Overview, readCluster } from '@rollcall/deploy';
import { connect } from '@rollcall/drivers';
import { buildImage, connectEngine } from '@rollcall/engine';
import { AMPLE_TIME, request, type Stage, threeFreePorts, until } from '@rollcall/testkit';
import { expect, onTestFinished } from 'vitest';
import { type Outcome, run, succeed, Terminal } from './terminal.ts';

const workspace = fileURLToPath(new URL('../../..', import.meta.url));

/** Commands that wait for nodes, which may take long on a busy machine. */
const WAITING = ['up', 'scale', 'deploy', 'add', 'upgrade', 'rollback', 'restart', 'drain'];
export const PATIENCE = ['--ready-limit', '600'];
/** Commands that watch new nodes. That takes seconds and a process for each probe, so tests have to ask for it. */
const WATCHING = ['up', 'deploy', 'upgrade', 'rollback', 'restart'];

/** The pause between two requests of a sender, which leaves CPU time for the nodes. */
export const PAUSE_MS = 50;

/** Options for nodes that are stopped. */
const AMPLE = Object.entries(AMPLE_TIME).flatMap(([name, value]) => ['--env', `${name}=${value}`]);

/** A cluster for `rollcall` with a unique name and free ports. */
export class ClusterUnderTest {
  readonly stage: Stage;
  /** Unique on the engine. */
  readonly name: string;
  /** Free when they were chosen. */
  readonly http: string;
  readonly stats: string;
  /** For a route by TCP. */
  readonly tcp: string;

  static async open(stage: Stage, suffix = ''): Promise<ClusterUnderTest> {
    return new ClusterUnderTest(stage, `${stage.id}${suffix}`, await threeFreePorts());
  }

  private constructor(stage: Stage, name: string, [http, stats, tcp]: [string, string, string]) {
    this.stage = stage;
    this.name = name;
    this.http = http;
    this.stats = stats;
    this.tcp = tcp;
  }

  async close(): Promise<void> {
    await run('down', '--cluster', this.name);
  }

  /** Runs a command on this cluster, with time enough for its nodes. */
  async run(command: string, ...words: string[]): Promise<Outcome> {
    return await run(...this.#line(command, words));
  }

  /** Runs a command on this cluster that must succeed, by default with `--watch 0`. @returns its result */
  async succeed(command: string, ...words: string[]): Promise<string> {
    const watch = WATCHING.includes(command) && !words.includes('--watch') ? ['--watch', '0'] : [];
    return await succeed(...this.#line(command, [...words, ...watch]));
  }

  /** Starts a command on this cluster. It is interrupted when the test finishes. */
  start(command: string, ...words: string[]): Terminal {
    const terminal = new Terminal(this.#line(command, words));
    onTestFinished(async () => {
      terminal.interrupt();
      await terminal.outcome;
    });
    return terminal;
  }

  #line(command: string, words: readonly string[]): string[] {
    const patience = WAITING.includes(command) && !words.includes('--ready-limit') ? PATIENCE : [];
    return [command, ...words, ...patience, '--cluster', this.name];
  }

  async up(...words: string[]): Promise<string> {
    return await this.succeed('up', '--http', this.http, '--stats', this.stats, ...AMPLE, ...words);
  }

  async ps(): Promise<Overview> {
    return JSON.parse(await this.succeed('ps', '--json')) as Overview;
  }

  /** Node -> container ID, which changes when a node is replaced. */
  async containers(): Promise<Record<string, string>> {
    const { containers } = await readCluster({ name: this.name, engine: await connect() });
    return Object.fromEntries(containers.map(({ node, id }) => [node, id]));
  }

  /**
   * The nodes that respond through a balancer. It sends enough requests for each to get several.
   *
   * @param host of the requests
   */
  async responding(port = this.http, host = '127.0.0.1'): Promise<string[]> {
    const ask = async () => {
      const response = await request(`http://127.0.0.1:${port}/`, { headers: { host } });
      return response.status === 200 ? response.json<{ host: string }>().host : `status ${response.status}`;
    };
    // At the same time, as each waits for 2 s while no server is up.
    return [...new Set(await Promise.all(Array.from({ length: 16 }, ask)))].sort();
  }

  /**
   * Expects responses from all of these nodes, and no other outcome. A node that stalls leaves the rotation for a
   * moment, so this waits for a missing node, but only if a balancer has recorded such a stall.
   */
  async expectServedBy(nodes: readonly string[], port?: string, host?: string): Promise<void> {
    const seen = await this.responding(port, host);
    expect(nodes).toEqual(expect.arrayContaining(seen));
    for (const node of nodes.filter((each) => !seen.includes(each))) {
      await until(
        `a stall that explains why ${node} is missing from ${seen}`,
        () => this.succeed('why', node),
        {
          accept: (history) => history.includes('has stopped sending heartbeats'),
          limitMs: 60_000,
        },
      );
      await until(`${node} to return`, async () => (await this.responding(port, host)).includes(node));
    }
  }

  /** All objects of the cluster on the engine. */
  async leftovers(): Promise<string[]> {
    const filters = { label: [`rollcall.cluster=${this.name}`] };
    const containers = await this.stage.docker.listContainers({ all: true, filters });
    const networks = await this.stage.docker.listNetworks({ filters });
    return [...containers.flatMap(({ Names }) => Names), ...networks.map(({ Name }) => Name)];
  }
}

/**
 * Sends requests through the balancer, on new connections, during an action.
 *
 * @param hosts of the requests
 * @param ports of the balancers: a request that one does not respond to is sent to the next
 * @returns the outcomes of requests that did not receive status 200
 */
export async function lostDuring(
  { http }: ClusterUnderTest,
  act: () => Promise<unknown>,
  hosts: readonly string[] = ['127.0.0.1', '127.0.0.1'],
  ports: readonly (string | number)[] = [http],
): Promise<string[]> {
  const lost: string[] = [];
  let isOver = false;
  const ask = async (host: string, [port, ...others]: readonly (string | number)[]): Promise<string> => {
    try {
      return `status ${(await request(`http://127.0.0.1:${port}/`, { headers: { host } })).status}`;
    } catch (error) {
      return others.length > 0 ? await ask(host, others) : String(error);
    }
  };
  const send = async (host: string) => {
    while (!isOver) {
      const response = await ask(host, ports);
      if (response !== 'status 200') lost.push(`${host}: ${response}`);
      await sleep(PAUSE_MS);
    }
  };
  const senders = hosts.map(send);
  try {
    await act();
  } finally {
    isOver = true;
    await Promise.all(senders);
  }
  return lost;
}

/** An image like the web nodes', with one more line in its Dockerfile. @returns its name */
export async function imageWith(stage: Stage, tag: string, line: string): Promise<string> {
  const image = `${stage.id}:${tag}`;
  stage.ownImage(image);
  await buildImage(await connectEngine({ workspace }), {
    context: new Map([['Dockerfile', { content: `FROM rollcall/webapp\n${line}\n` }]]),
    dockerfile: 'Dockerfile',
    tags: [image],
    labels: stage.labels,
    onLine: () => undefined,
  });
  return image;
}

/** The image of an app in `apps/`. @returns its name */
export async function appImage(
  stage: Stage,
  name: string,
  more: Readonly<Record<string, Buffer>> = {},
): Promise<string> {
  const directory = new URL(`apps/${name}/`, import.meta.url);
  const context = new Map(Object.entries(more).map(([file, content]) => [file, { content, mode: 0o755 }]));
  for (const file of await readdir(directory)) {
    context.set(file, { content: await readFile(new URL(file, directory)), mode: 0o644 });
  }
  const image = `${stage.id}-${name}`;
  stage.ownImage(image);
  stage.ownImage(`${image}:node`);
  await buildImage(await connectEngine({ workspace }), {
    context,
    dockerfile: 'Dockerfile',
    tags: [image],
    labels: stage.labels,
    onLine: () => undefined,
  });
  return image;
}
