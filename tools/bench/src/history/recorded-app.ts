import {
  fileName,
  floorTo,
  HISTORY_PATH,
  HOUR_MS,
  MINUTE_MS,
  STATS_DIRECTORY,
  STATS_PORT,
} from '@rollcall/haproxy-handler/internal';
import { type Balancer, type Cluster, request, until } from '@rollcall/testkit';
import { LoadGenerator } from '../peers/load.ts';
import { totalUsageDuring, usageDuring } from '../usage.ts';

const HOURS = 30 * 24;
const CRAWLERS = 16;
const WORKLOAD = { name: 'small', protocol: 'http', path: '/small' } as const;

/** Each of the crawler's pages is slow enough to be tracked. */
const APP = `require('http').createServer(({ url }, response) =>
  url === '/small' ? response.end('ok') : setTimeout(() => response.end('ok'), 100 + Math.random() * 400)).listen(3000)`;

/** A balancer and two web nodes. */
export class RecordedApp {
  readonly #cluster: Cluster;
  readonly #balancer: Balancer;
  readonly #load: LoadGenerator;

  static async start(cluster: Cluster, history: 'on' | 'off'): Promise<RecordedApp> {
    const options = { files: { '/app.cjs': APP }, env: { ROLLCALL_COMMAND: 'node /app.cjs' } };
    const [balancer, load] = await Promise.all([
      cluster.balancer('ha', { env: { ROLLCALL_HISTORY: history } }),
      LoadGenerator.start(cluster),
      ...['s1', 's2'].map((name) => cluster.web(name, options)),
    ]);
    await until('the app', async () => (await balancer.get('/small')).status === 200);
    return new RecordedApp(cluster, balancer, load);
  }

  private constructor(cluster: Cluster, balancer: Balancer, load: LoadGenerator) {
    this.#cluster = cluster;
    this.#balancer = balancer;
    this.#load = load;
  }

  usageDuring(run: () => Promise<unknown>) {
    const { stage, nodes } = this.#cluster;
    return totalUsageDuring(
      stage,
      nodes.map(({ container }) => container),
      run,
    );
  }

  /** The balancer's CPU time. */
  async microsecondsPerRequest(seconds: number): Promise<number> {
    const { cpuMs, result } = await usageDuring(this.#cluster.stage, this.#balancer.container, () =>
      this.#load.run('ha', WORKLOAD, seconds),
    );
    return (1_000 * cpuMs) / result.requests;
  }

  /** Never requests a path twice. */
  async crawl(ms: number): Promise<void> {
    const end = performance.now() + ms;
    let page = 0;
    const crawler = async () => {
      while (performance.now() < end) await this.#balancer.get(`/page-${page++}/${'more/'.repeat(20)}`);
    };
    await Promise.all(Array.from({ length: CRAWLERS }, crawler));
  }

  /** Repeats the largest recorded minute for 30 days, and lets the balancer compact that. @returns the disk usage in bytes */
  async fillMonth(): Promise<number> {
    const { container } = this.#balancer;
    const shell = async (script: string) =>
      (await container.exec(['sh', '-c', `cd ${STATS_DIRECTORY}; ${script}`])).stdout;
    const lines = (await shell('cat *.jsonl')).split('\n').filter(Boolean);
    const samples = lines.sort((a, b) => b.length - a.length).map((line) => JSON.parse(line));
    const largest = samples.filter(({ at }) => at === samples[0].at);
    const thisHour = floorTo(Date.now(), HOUR_MS);
    const files = Array.from({ length: HOURS }, (_, index) => {
      const hour = thisHour - (index + 1) * HOUR_MS;
      const minutes = Array.from({ length: 60 }, (_, minute) =>
        largest.map((sample) => JSON.stringify({ ...sample, at: hour + minute * MINUTE_MS })),
      );
      return [`${STATS_DIRECTORY}/${fileName(hour, 'minutes')}`, minutes.flat().join('\n')];
    });
    await container.writeFiles(Object.fromEntries(files));
    // A balancer compacts in its first minute.
    await container.restart();
    await until(
      'the compaction',
      async () =>
        (await container.list(STATS_DIRECTORY)).filter((name) => name.includes('minutes')).length <= 50,
      { limitMs: 10 * MINUTE_MS },
    );
    return 1_024 * Number.parseInt(await shell('du -sk .'), 10);
  }

  /** @returns the duration in ms */
  async readMonth(): Promise<number> {
    const from = performance.now();
    const { status } = await request(
      `http://127.0.0.1:${this.#balancer.container.port(STATS_PORT)}${HISTORY_PATH}?since=1`,
    );
    if (status !== 200) throw new Error(`the history has the status ${status}`);
    return performance.now() - from;
  }
}
