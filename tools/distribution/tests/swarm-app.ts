import { readFile, symlink, writeFile } from 'node:fs/promises';
import { get } from 'node:https';
import { delimiter, dirname, join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { Load, type RequestRecord } from '@rollcall/churn';
import { dockerCommand, dockerTool, outerEnvironment, request, type Stage, until } from '@rollcall/testkit';
import { expect } from 'vitest';
import { randomLetters } from './named.ts';
import { LOGIN } from './registry.ts';
import type { Machine, SwarmMachines } from './swarm-machines.ts';
import { SwarmOverview } from './swarm-overview.ts';
import { Terminal } from './terminal.ts';

/** The balancers' own CA issues its certificate. */
const LOCAL_HOST = 'shop.localhost';

/** The web service has the runtime, and the image of the others has to be wrapped. */
const DOCKERFILES = {
  'web.Dockerfile': 'FROM rollcall/webapp\nARG VERSION\nENV VERSION=$VERSION\n',
  'tools.Dockerfile': `FROM scratch
COPY --from=rollcall/runtime /opt/rollcall/bin/busybox /bin/
RUN ["/bin/busybox", "--install", "-s", "/bin"]
CMD ["sh", "-c", "trap exit TERM; echo working; sleep 86400 & wait"]
`,
};

const COMPOSE_FILE = `x-rollcall:
  https: true
  balancer-env: { ROLLCALL_ACCESS_LOG: "on", ROLLCALL_DRAIN_SECONDS: 60 }
services:
  web:
    build: { dockerfile: web.Dockerfile, args: [VERSION] }
    scale: \${NODES}
    environment: { GREETING: "Hello, {{.Name}}", ROLLCALL_COMMAND: "\${WEB_COMMAND:-}" }
    stop_grace_period: 60s
    secrets: [token]
    depends_on: [db]
    x-rollcall:
      route: /,${LOCAL_HOST}
      port: 3000
      check: /health
      before-deploy: [cat, /run/secrets/token]
  worker:
    build: &tools { dockerfile: tools.Dockerfile }
    scale: 2
    x-rollcall: { port: none }
  db:
    build: *tools
    command: [sh, -c, "echo start >> /data/starts; exec httpd -f -p 8000 -h /data"]
    init: true
    volumes: [data:/data]
volumes: { data: {} }
networks: { back: { internal: true } }
secrets: { token: { environment: TOKEN } }
`;

/** An app with one service, which deploys much faster. */
export const WEB_ONLY = `services:
  web:
    build: { dockerfile: web.Dockerfile, args: [VERSION] }
    scale: \${NODES}
    x-rollcall: { route: "\${ROUTE:-/}", port: 3000, check: /health }
`;

/** A version whose app passes its health check, and responds with 500 to everything else. */
export const FAILING_COMMAND = `node -e 'require("http").createServer((q, r) => r.writeHead(q.url === "/health" ? 200 : 500).end()).listen(3000)'`;

/** An app and a terminal in its directory. By default, it has web nodes, workers, a database and a migration. */
export class SwarmApp {
  readonly name: string;
  readonly #terminal: Terminal;
  readonly #machines: SwarmMachines;
  #variables: Record<string, string> = { VERSION: '1', NODES: '2', TOKEN: 'first-token' };

  static async open(stage: Stage, machines: SwarmMachines, composeFile = COMPOSE_FILE): Promise<SwarmApp> {
    const name = `swarm${randomLetters()}`;
    const dockerConfig = await stage.directory();
    await symlink(dirname(await dockerTool('docker-compose')), join(dockerConfig, 'cli-plugins'));
    const terminal = await Terminal.withCli(await stage.directory(), {
      DOCKER_CONFIG: dockerConfig,
      COMPOSE_PROJECT_NAME: name,
      PATH: [machines.bin, outerEnvironment()['PATH'], dirname(await dockerCommand())].join(delimiter),
    });
    const app = new SwarmApp(name, terminal, machines);
    for (const [file, text] of Object.entries({ ...DOCKERFILES, 'compose.yaml': composeFile }))
      await app.write(file, text);
    await app.set({});
    return app;
  }

  private constructor(name: string, terminal: Terminal, machines: SwarmMachines) {
    this.name = name;
    this.#terminal = terminal;
    this.#machines = machines;
  }

  /** Changes variables of the Compose file. */
  async set(variables: Readonly<Record<string, string>>): Promise<void> {
    this.#variables = { ...this.#variables, ...variables };
    const lines = Object.entries(this.#variables).map(
      ([name, value]) => `${name}=${JSON.stringify(value)}\n`,
    );
    await this.write('.env', lines.join(''));
  }

  /**
   * Writes the override file. The first machine is the server.
   *
   * @param swarm the keys of x-rollcall.swarm besides `hosts`, or its whole value
   */
  async configure(swarm: object | boolean, { cluster = {}, services = {} } = {}): Promise<void> {
    const { all } = this.#machines;
    const hosts = Object.fromEntries(all.map(({ name, host }) => [name, host]));
    const extension = {
      host: all[0]?.host,
      swarm: typeof swarm === 'boolean' ? swarm : { hosts, ...swarm },
      ...cluster,
    };
    await this.write('compose.override.yaml', JSON.stringify({ 'x-rollcall': extension, services }));
  }

  /** Makes a machine's engine the terminal's local one. */
  async logInTo({ socket }: Machine): Promise<void> {
    await this.#terminal.run(`eval export DOCKER_HOST=unix://${socket}`);
  }

  /** Runs `docker login` for a registry that only this machine reaches. The login is stored for the terminal alone. */
  async logInToRegistry(registry: string, { socket }: Machine): Promise<void> {
    const login = `login --username ${LOGIN.username} --password-stdin ${registry}`;
    await this.#terminal.run(`printf %s '${LOGIN.password}' | docker --host unix://${socket} ${login}`);
  }

  /** @returns stdout and stderr of a `rollcall` command, followed by the exit code */
  async run(line: string): Promise<string> {
    const patience = /^(deploy|rollback|scale|drain|restart|upgrade)(?!.*--ready-limit)/.test(line)
      ? ' --ready-limit 600'
      : '';
    return await this.#terminal.run(`rollcall ${line}${patience} 2>&1; echo "exit $?"`);
  }

  /** Starts a deploy, and sends it a signal as soon as a condition holds. */
  async interruptDeploy(signal: NodeJS.Signals, condition: () => Promise<boolean>): Promise<void> {
    const running = this.#terminal
      .run('echo $$ > pid; exec rollcall deploy --ready-limit 600')
      .catch(() => undefined);
    await until('the moment to interrupt the deploy', condition);
    process.kill(Number(await readFile(join(this.#terminal.directory, 'pid'), 'utf8')), signal);
    await running;
  }

  async succeed(line: string): Promise<string> {
    const output = await this.run(line);
    expect(output).toMatch(/exit 0\n$/);
    return output;
  }

  async ps(): Promise<SwarmOverview> {
    return new SwarmOverview(await this.#terminal.run('rollcall ps --json'));
  }

  async write(file: string, text: string): Promise<void> {
    await writeFile(join(this.#terminal.directory, file), text);
  }
}

/** Websockets and event streams are left out, because a replaced balancer closes them. */
const MIX = { get: 30, 'get-fresh': 15, slow: 5, post: 18, 'post-fresh': 10, upload: 2, sticky: 15 };

/** Makes a change while requests are sent to the balancers of these machines. @returns all requests */
export async function requestsDuring(
  machines: readonly Machine[],
  change: () => Promise<unknown>,
): Promise<RequestRecord[]> {
  const urls = machines.map(({ url }) => url) as [string, ...string[]];
  const load = await Load.start({ urls, rate: 20, seed: 1, mix: MIX });
  try {
    await until('requests to end', () => load.ledger.size >= 20);
    await change();
  } finally {
    await load.stop();
  }
  return [...load.ledger];
}

/** The sorted names of the nodes that respond at a machine, or the other statuses. */
export async function respondingAt({ url }: Machine): Promise<string[]> {
  const ask = async () => {
    const response = await request(url);
    return response.status === 200 ? response.json<{ host: string }>().host : `status ${response.status}`;
  };
  return [...new Set(await Promise.all(Array.from({ length: 16 }, ask)))].sort();
}

/** Waits until exactly the web nodes of an overview respond at each machine. */
export async function expectAllServing(machines: readonly Machine[], overview: SwarmOverview): Promise<void> {
  const nodes = overview
    .nodes('web')
    .map(({ node }) => node)
    .sort();
  for (const machine of machines) {
    await until(`${nodes} at ${machine.name}`, () => respondingAt(machine), {
      accept: (seen) => `${seen}` === `${nodes}`,
    });
  }
}

/** The serial number of the certificate that a machine serves. */
export async function certificateAt({ engine }: Machine, host = LOCAL_HOST): Promise<string> {
  const options = { port: engine.container.port(443), servername: host, headers: { host } };
  const signal = AbortSignal.timeout(60_000);
  return await new Promise((resolve, reject) => {
    get({ host: '127.0.0.1', agent: false, rejectUnauthorized: false, signal, ...options }, (response) => {
      resolve((response.socket as TLSSocket).getPeerCertificate().serialNumber);
      response.resume();
    }).on('error', reject);
  });
}
