import { readFileSync } from 'node:fs';
import { request as httpRequest, type IncomingHttpHeaders } from 'node:http';
import { type Balancer, type Cluster, type ClusterNode, until } from '@rollcall/testkit';
import { balancerStatus } from '../backend/balancing.ts';

const app = readFileSync(new URL('app.js', import.meta.url), 'utf8');

export interface ScriptedService {
  readonly route: string;
  readonly settings?: readonly string[];
  readonly files?: Readonly<Record<string, string | Buffer>>;
  readonly release?: string;
}

/** What app.js received. */
export interface Received {
  readonly node: string;
  readonly method: string;
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly rawHeaders: readonly string[];
  readonly bytes: number;
}

export function startScripted(
  cluster: Cluster,
  service: string,
  { route, settings, files, release }: ScriptedService,
  name = service,
): Promise<ClusterNode> {
  return cluster.web(name, {
    files: { '/app/server.mjs': app, ...files },
    env: {
      ROLLCALL_COMMAND: 'node /app/server.mjs',
      ROLLCALL_SERVICE: service,
      ROLLCALL_ROUTE: route,
      ...(release && { X_ROLLCALL_RELEASE: release }),
      ...(settings && { ROLLCALL_SET: settings.join('\n') }),
    },
  });
}

/** Starts one node per service, named like it, and waits until the balancer routes to all of them. */
export async function startAll<Name extends string>(
  cluster: Cluster,
  ha: Balancer,
  services: Readonly<Record<Name, ScriptedService>>,
): Promise<Record<Name, ClusterNode>> {
  const entries = Object.entries<ScriptedService>(services);
  const nodes = await Promise.all(entries.map(([name, service]) => startScripted(cluster, name, service)));
  await untilRouted(ha, Object.keys(services));
  return Object.fromEntries(nodes.map((node) => [node.name, node])) as Record<Name, ClusterNode>;
}

export async function untilRouted(ha: Balancer, nodes: readonly string[]): Promise<void> {
  await until(`routes to ${nodes.join(', ')}`, async () => {
    const { servers, services } = await balancerStatus(ha);
    return nodes.every((name) => {
      const server = servers.find(({ node, state, up }) => node === name && state === 'ready' && up);
      return services.some(({ service, routes }) => service === server?.service && routes.length > 0);
    });
  });
}

export interface SendOptions {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
}

export interface Response {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
  readonly isComplete: boolean;
  /** Throws unless the response comes from app.js. */
  readonly received: Received;
}

/** Sends a request for `HOST/PATH` with exactly that path, which a URL parser would normalize. */
export function send(
  ha: Balancer,
  target: string,
  { method, headers, body }: SendOptions = {},
): Promise<Response> {
  const [, host = '', path] = /^([^/]*)(.*)$/s.exec(target) ?? [];
  const options = { method, path, headers: { host, ...headers }, agent: false, maxHeaderSize: 200_000 };
  return new Promise((resolve, reject) => {
    const outgoing = httpRequest(ha.url, options, (incoming) => {
      let text = '';
      incoming.setEncoding('utf8').on('data', (chunk) => {
        text += chunk;
      });
      incoming.on('error', () => undefined);
      incoming.on('close', () =>
        resolve({
          status: incoming.statusCode ?? 0,
          headers: incoming.headers,
          text,
          isComplete: incoming.complete,
          get received() {
            return JSON.parse(text);
          },
        }),
      );
    });
    outgoing.on('error', reject).end(body);
  });
}

export const script = (steps: object) => ({ 'x-script': JSON.stringify(steps) });
