import { isDeepStrictEqual } from 'node:util';
import {
  type Balancer,
  Cluster,
  type ClusterNode,
  type NodeOptions,
  TestkitError,
  until,
} from '@rollcall/testkit';
import type { Browser } from 'playwright-core';
import { hold } from '../errors.ts';
import type { Notebook } from '../notebook.ts';
import { dockerPs } from './docker-ps.ts';
import { LIST_PROCESSES, type Process, parseProcesses } from './process-tree.ts';
import { pictureOfStats, type Shown } from './stats-page.ts';

const STATS_PORT = 1936;
/** This timeout exceeds the longest drain, so that a busy machine never causes a node to be killed. */
const STOP_LIMIT_SECONDS = 360;

/** The resources that all tasks share. */
export interface Tools {
  readonly notebook: Notebook;
  readonly browser: Browser;
  /** Reports progress. */
  readonly log: (line: string) => void;
}

/** Runs the containers of one task, and saves their output for the report. */
export class LabCluster {
  readonly cluster: Cluster;
  readonly #directory: string;
  readonly #tools: Tools;

  /** @param directory the subdirectory for the deliverables, such as `task-1` */
  static async open(directory: string, tools: Tools): Promise<LabCluster> {
    return new LabCluster(await Cluster.open(`lab-${directory}`), directory, tools);
  }

  private constructor(cluster: Cluster, directory: string, tools: Tools) {
    this.cluster = cluster;
    this.#directory = directory;
    this.#tools = tools;
  }

  async close(): Promise<void> {
    await this.cluster.close();
  }

  async balancer(options: NodeOptions = {}): Promise<Balancer> {
    return await this.cluster.balancer('ha', { name: await this.#containerName('ha'), ...options });
  }

  async web(name: string, options: NodeOptions = {}): Promise<ClusterNode> {
    return await this.cluster.web(name, { name: await this.#containerName(name), ...options });
  }

  /** Stops a node like `docker stop`, and checks that it exits cleanly. */
  async stop({ name, container }: ClusterNode): Promise<void> {
    const exitCode = await container.stop({ timeoutSeconds: STOP_LIMIT_SECONDS });
    hold(exitCode === 0, `${name} exits with code 0 on docker stop`, exitCode);
    this.log(`docker stop: ${name} exited with code 0`);
  }

  log(line: string): void {
    this.#tools.log(`  ${line}`);
  }

  /** Waits until exactly these nodes appear in `/nodes`, haproxy.cfg and the stats page, and serve requests. */
  async untilInService(ha: Balancer, ...names: readonly string[]): Promise<void> {
    const everywhere = {
      '/nodes': names,
      'haproxy.cfg': names,
      'the stats page': names.map((name) => `${name} UP`),
      answers: names,
    };
    await until(
      `${names.join(', ') || 'no node'} in service, and no other`,
      async () => ({
        '/nodes': await ha.registered(),
        'haproxy.cfg': await ha.configured(),
        'the stats page': (await ha.stats()).map(({ server, status }) => `${server} ${status}`).sort(),
        answers: await ha.answering(names.length),
      }),
      { accept: (seen) => isDeepStrictEqual(seen, everywhere) },
    );
    this.log(`in rotation: ${names.join(', ') || 'no node'}`);
  }

  async save(file: string, content: string | Buffer): Promise<void> {
    await this.#tools.notebook.write(`${this.#directory}/${file}`, content);
    this.log(`wrote ${file}`);
  }

  /** Saves a screenshot of the stats page once it shows these servers in these states. */
  async savePicture(file: string, ha: Balancer, shown: Readonly<Record<string, Shown>>): Promise<void> {
    const url = `http://127.0.0.1:${ha.container.port(STATS_PORT)}`;
    await this.save(file, await pictureOfStats(this.#tools.browser, url, shown));
  }

  async saveLogs(file: string, { container }: ClusterNode): Promise<void> {
    await this.save(file, await container.logs());
  }

  async saveConfig(file: string, ha: Balancer): Promise<void> {
    await this.save(file, await ha.config());
  }

  async saveNodes(file: string, ha: Balancer): Promise<void> {
    await this.save(file, `${(await ha.registered()).join('\n')}\n`);
  }

  async saveDockerPs(file: string): Promise<void> {
    const label = Object.entries(this.cluster.stage.labels).map(([name, value]) => `${name}=${value}`);
    const containers = await this.cluster.stage.docker.listContainers({ filters: { label } });
    await this.save(file, dockerPs(containers, Date.now()));
  }

  /** Saves the equivalent of `docker inspect`, with the gossip key redacted. */
  async saveInspect(file: string, { container }: ClusterNode): Promise<void> {
    const text = JSON.stringify([await container.inspect()], null, 4)
      .replaceAll(this.cluster.gossipKey, '<gossip key>')
      .replace(/"[^"]*(?=\/netns\/)/, '"<exec root>');
    await this.save(file, `${text}\n`);
  }

  async processes({ name, container }: ClusterNode): Promise<Process[]> {
    const { exitCode, stdout, stderr } = await container.exec(['node', '-e', LIST_PROCESSES]);
    if (exitCode === 0) return parseProcesses(stdout);
    throw new TestkitError('NOT_THERE', `The processes of ${name} could not be listed: ${stderr}`);
  }

  /** Uses the name from the report, unless another container on the engine already has it. */
  async #containerName(name: string): Promise<string> {
    const there = await this.cluster.stage.docker.listContainers({ all: true });
    const taken = there.some(({ Names }) => Names.includes(`/${name}`));
    return taken ? `${this.cluster.stage.id}-${name}` : name;
  }
}
