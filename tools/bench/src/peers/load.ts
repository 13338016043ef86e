import { spread } from '@rollcall/churn';
import { type Cluster, type TestContainer, withPackages } from '@rollcall/testkit';

/** A kind of request. */
export interface Workload {
  readonly name: string;
  /** With `https`, each request opens a new connection. */
  readonly protocol: 'http' | 'https' | 'h2';
  readonly path: '/small' | '/large';
  readonly isNewConnection?: true;
  /** Rollcall sends it to a service with common settings. */
  readonly hasSettings?: true;
}

export interface LoadResult {
  readonly requests: number;
  readonly requestsPerSecond: number;
  readonly p99Ms: number;
}

const CONNECTIONS = 32;
/** h2load appends a line for each request, with its duration in µs as the third field. */
const H2_LOG = '/h2load.log';

/** Makes wrk print its result as JSON in the last line. It measures in µs. */
const REPORT = `done = function(summary, latency)
  local errors = summary.errors
  print(string.format('{"requests":%d,"requestsPerSecond":%f,"p99Ms":%f,"failed":%d}',
    summary.requests, 1e6 * summary.requests / summary.duration, latency:percentile(99) / 1e3,
    errors.connect + errors.read + errors.write + errors.status + errors.timeout))
end
`;

/** Sends requests with wrk, h2load or ab, from a container in the cluster's network. */
export class LoadGenerator {
  readonly #container: TestContainer;

  static async start({ stage, network }: Cluster): Promise<LoadGenerator> {
    const image = await stage.image(
      'load',
      withPackages(['wrk', 'nghttp2-client', 'apache2-utils', 'openssl', 'curl']),
    );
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
    const generators = {
      http: () => this.#wrk(url, workload, seconds),
      https: () => this.#ab(url, seconds),
      h2: () => this.#h2load(url, seconds),
    };
    const { failed, ...result } = await generators[workload.protocol]();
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
      `--log-file=${H2_LOG}`,
      url,
    ]);
    const [, requests, failed] = /(\d+) succeeded, (\d+) failed/.exec(output) ?? [];
    if (requests === undefined) throw new Error(`h2load printed no result: ${output}`);
    const requestsPerSecond = Number(requests) / seconds;
    const durations = await this.#exec(['sh', '-c', `cut --fields 3 ${H2_LOG} && rm ${H2_LOG}`]);
    const p99Ms = spread(durations.trim().split('\n').map(Number)).p99 / 1_000;
    return { requests: Number(requests), requestsPerSecond, p99Ms, failed: Number(failed) };
  }

  /** Each request makes a full TLS handshake, whereas wrk would resume its sessions. */
  async #ab(url: string, seconds: number) {
    const output = await this.#exec(['ab', '-q', '-c', `${CONNECTIONS}`, '-t', `${seconds}`, url]);
    const figure = (label: string) => Number(new RegExp(`${label}:? +([\\d.]+)`).exec(output)?.[1]);
    const requests = figure('Complete requests');
    if (Number.isNaN(requests)) throw new Error(`ab printed no result: ${output}`);
    const failed = figure('Failed requests') + (figure('Non-2xx responses') || 0);
    return { requests, requestsPerSecond: figure('Requests per second'), p99Ms: figure('99%'), failed };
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
