import { type Cluster, type TestContainer, withPackages } from '@rollcall/testkit';

/** A kind of request. */
export interface Workload {
  readonly name: string;
  readonly protocol: 'http' | 'https' | 'h2';
  readonly path: '/small' | '/large';
  readonly isNewConnection?: true;
  /** Rollcall sends it to a service with common settings. */
  readonly hasSettings?: true;
}

export interface LoadResult {
  readonly requests: number;
  readonly requestsPerSecond: number;
  /** NaN for HTTP/2, for which h2load reports no percentiles. */
  readonly p99Ms: number;
}

const CONNECTIONS = 32;

/** Makes wrk print its result as JSON in the last line. It measures in µs. */
const REPORT = `done = function(summary, latency)
  local errors = summary.errors
  print(string.format('{"requests":%d,"requestsPerSecond":%f,"p99Ms":%f,"failed":%d}',
    summary.requests, 1e6 * summary.requests / summary.duration, latency:percentile(99) / 1e3,
    errors.connect + errors.read + errors.write + errors.status + errors.timeout))
end
`;

/** Sends requests with wrk or h2load, from a container in the cluster's network. */
export class LoadGenerator {
  readonly #container: TestContainer;

  static async start({ stage, network }: Cluster): Promise<LoadGenerator> {
    const image = await stage.image('load', withPackages(['wrk', 'nghttp2-client', 'openssl', 'curl']));
    const files = { '/report.lua': REPORT };
    return new LoadGenerator(await stage.run({ image, cmd: ['sleep', 'infinity'], files, network }));
  }

  private constructor(container: TestContainer) {
    this.#container = container;
  }

  /** Returns a self-signed P-256 certificate and its key, as PEM. */
  createCertificate(host: string): Promise<string> {
    const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', '-'];
    const names = ['-subj', '/CN=bench', '-addext', `subjectAltName=DNS:${host}`];
    return this.#exec(['openssl', 'req', '-x509', ...key, ...names]);
  }

  /** @throws Error unless the response is successful */
  async requestOnce(host: string, workload: Workload): Promise<void> {
    await this.#exec([
      'curl',
      '--silent',
      '--fail',
      '--insecure',
      '--output',
      '/dev/null',
      urlOf(host, workload),
    ]);
  }

  /** @throws Error if any request fails */
  async run(host: string, workload: Workload, seconds: number): Promise<LoadResult> {
    const url = urlOf(host, workload);
    const { failed, ...result } =
      workload.protocol === 'h2' ? await this.#h2load(url, seconds) : await this.#wrk(url, workload, seconds);
    if (failed > 0) throw new Error(`${failed} requests to ${url} failed`);
    return result;
  }

  async #wrk(url: string, { isNewConnection }: Workload, seconds: number) {
    const load = ['-t1', `-c${CONNECTIONS}`, `-d${seconds}s`, '--timeout', '60s', '-s', '/report.lua'];
    const output = await this.#exec([
      'wrk',
      ...load,
      ...(isNewConnection ? ['-H', 'Connection: close'] : []),
      url,
    ]);
    return JSON.parse(output.trimEnd().split('\n').at(-1) ?? '') as LoadResult & { failed: number };
  }

  async #h2load(url: string, seconds: number) {
    const output = await this.#exec([
      'h2load',
      '--clients=4',
      `-m${CONNECTIONS / 4}`,
      `--duration=${seconds}`,
      url,
    ]);
    const [, requests, failed] = /(\d+) succeeded, (\d+) failed/.exec(output) ?? [];
    if (requests === undefined) throw new Error(`h2load printed no result: ${output}`);
    const requestsPerSecond = Number(requests) / seconds;
    return { requests: Number(requests), requestsPerSecond, p99Ms: Number.NaN, failed: Number(failed) };
  }

  async #exec(command: readonly string[]): Promise<string> {
    const { exitCode, stdout, stderr } = await this.#container.exec(command);
    if (exitCode !== 0) throw new Error(`${command[0]} exited with ${exitCode}: ${stdout}${stderr}`);
    return stdout;
  }
}

/** The port is explicit, because the image has no /etc/services. */
function urlOf(host: string, { protocol, path }: Workload): string {
  return protocol === 'http' ? `http://${host}:80${path}` : `https://${host}:443${path}`;
}
