import { type Cluster, request, type TestContainer, until } from '@rollcall/testkit';

const IMAGE = 'rollcall/webapp';
const APP_PORT = 3000;
const PROBE_PORT = 8080;
/** The timeout for an app's first response. */
const TIMEOUT_MS = 100_000;

/**
 * For a request to `/ADDRESS`, polls that app until it returns 200, then responds with the time in ms since
 * the epoch.
 */
const PROBE = `
  const { createServer, get } = require('node:http');
  const poll = (url, onReady) => {
    const again = () => setTimeout(poll, 2, url, onReady);
    get(url, { agent: false }, (response) => {
      response.resume();
      if (response.statusCode === 200) onReady();
      else again();
    }).on('error', again);
  };
  createServer(({ url }, response) => {
    if (url === '/') response.end('ready');
    else poll('http:/' + url + ':${APP_PORT}/', () => response.end(String(Date.now())));
  }).listen(${PROBE_PORT});`;

/**
 * Measures when an app first responds, bypassing the balancer. It polls from inside the cluster's network,
 * because container addresses are not reachable from every engine's host and publishing a port takes time.
 */
export class AppProbe {
  readonly #url: string;

  static async open({ stage, network }: Pick<Cluster, 'stage' | 'network'>): Promise<AppProbe> {
    const cmd = ['node', '-e', PROBE];
    const container = await stage.run({
      image: IMAGE,
      cmd,
      network,
      ports: [PROBE_PORT],
      healthCheck: 'never',
    });
    const url = `http://127.0.0.1:${container.port(PROBE_PORT)}`;
    await until('the probe to be ready', () => request(url));
    return new AppProbe(url);
  }

  private constructor(url: string) {
    this.#url = url;
  }

  /** Waits for the app's first response. @returns its time in ms since the epoch */
  async firstAnswer({ address }: TestContainer): Promise<number> {
    return Number((await request(`${this.#url}/${address}`, { limitMs: TIMEOUT_MS })).text());
  }
}

/** Runs the demo app without s6 services, gossip or a health check, under the network alias `web`. */
export async function runPlainApp(
  { stage, network }: Pick<Cluster, 'stage' | 'network'>,
  hostname = 'plain',
): Promise<TestContainer> {
  const cmd = ['node', '/opt/rollcall/demo/server.js'];
  return await stage.run({
    image: IMAGE,
    cmd,
    hostname,
    network,
    aliases: ['web', hostname],
    healthCheck: 'never',
  });
}
