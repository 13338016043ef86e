import { setTimeout as pause } from 'node:timers/promises';
import { request, requireSuccess, type Stage } from '@rollcall/testkit';
import { Machine, type MachineOptions } from './machine.ts';

const POLL_MS = 100;

const SERVER = `const version = require("fs").readFileSync("version");
process.on("SIGTERM", () => process.exit());
setTimeout(() => require("http").createServer((_, response) => response.end(version)).listen(8000), 1000);`;

const dockerfile = (base: string) => `FROM ${base}
WORKDIR /app
COPY server.js version ./
EXPOSE 8000
CMD ["/usr/bin/node", "server.js"]`;

const composeFile = (app: string) => `name: ${app}
x-rollcall: { host: "ssh://rollcall", bind: 0.0.0.0, http: 80 }
services:
  web:
    build: .
    deploy: { replicas: 1 }
    x-rollcall: { route: ${app}.test, check: /up }`;

/** What one command costs. Times are in seconds. */
export interface Cost {
  /** Until the first response of the version. */
  readonly live: number;
  /** Until the last response of another one. */
  readonly alone: number;
  readonly exit: number;
  readonly cpu: number;
  readonly diskBytes: number;
}

export type Tool = 'baseline' | 'rollcall';
export const TOOLS: readonly Tool[] = ['baseline', 'rollcall'];

/** A laptop, and one server for each tool. */
export class Site {
  readonly laptop: Machine;
  readonly servers: Readonly<Record<Tool, Machine>>;
  readonly #versions: Record<Tool, number> = { baseline: 0, rollcall: 0 };
  #base = 'small';
  #baselinePort = 81;

  static async open(stage: Stage, options: Pick<MachineOptions, 'store' | 'program'>): Promise<Site> {
    const network = await stage.network();
    const start = (name: string) => Machine.start(stage, { ...options, name, network });
    const laptop = await start('laptop');
    const [baseline, rollcall] = await Promise.all([start('baseline'), start('rollcall')]);
    const { client } = laptop.engine;
    // Unlike a load, an import leaves the containerd store with a compressed layer, as a pull does.
    const { id } = await stage.create({ image: await stage.nodeImage(), cmd: ['true'] });
    await requireSuccess(
      client,
      await client.importImage(await stage.docker.getContainer(id).export(), { repo: 'small' }),
    );
    await laptop.engine.load(
      await stage.docker.getImages({ names: ['rollcall/haproxy:latest', 'rollcall/runtime:latest'] }),
    );
    await laptop.shell('docker-registry serve /registry.yml > /dev/null 2>&1 &');
    return new Site(laptop, { baseline, rollcall });
  }

  private constructor(laptop: Machine, servers: Site['servers']) {
    this.laptop = laptop;
    this.servers = servers;
  }

  /** Adds random data to the base image of later deploys. */
  async enlarge(megabytes: number): Promise<void> {
    await this.laptop.shell(
      `printf 'FROM small\\nRUN head -c ${megabytes}MB /dev/urandom > /data' | docker build --tag large -`,
    );
    this.#base = 'large';
  }

  /** Changes one line, and deploys it. */
  async deploy(tool: Tool, app = 'shop'): Promise<Cost> {
    const version = `${tool}-${++this.#versions[tool]}`;
    const files = {
      version,
      'server.js': SERVER,
      Dockerfile: dockerfile(this.#base),
      'compose.yaml': composeFile(app),
    };
    const writes = Object.entries(files).map(([name, text]) => `echo '${text}' > /${app}/${name}`);
    await this.laptop.shell([`mkdir -p /${app}`, ...writes].join('\n'));
    if (tool === 'rollcall') return await this.#measure(tool, app, version, 'rollcall deploy');
    const image = `localhost:5000/${app}:${version}`;
    // A tunnel that belongs to the command would wait for the engine's idle connections.
    const pull = `ssh -S /tmp/tunnel -MNf -R 5000:127.0.0.1:5000 baseline > /dev/null 2>&1
      ssh -S /tmp/tunnel baseline '${this.#replace(app, image)}'
      ssh -S /tmp/tunnel -O exit baseline`;
    return await this.#measure(
      tool,
      app,
      version,
      `docker build --tag ${image} .; docker push ${image}; ${pull}`,
    );
  }

  /** Returns to the version before the last deploy. */
  async rollBack(tool: Tool, app = 'shop'): Promise<Cost> {
    const version = `${tool}-${this.#versions[tool] - 1}`;
    const script =
      tool === 'rollcall'
        ? 'rollcall rollback'
        : `ssh baseline '${this.#replace(app, `localhost:5000/${app}:${version}`)}'`;
    return await this.#measure(tool, app, version, script);
  }

  /** The baseline's script on the server. It has no proxy, so the new container takes the other port. */
  #replace(app: string, image: string): string {
    this.#baselinePort = this.#baselinePort === 81 ? 82 : 81;
    const port = this.#baselinePort;
    return `set -e; trap "" PIPE; old=$(docker ps --quiet --filter label=${app})
      docker run --detach --label ${app} --publish ${port}:8000 ${image}
      until { printf "GET /up HTTP/1.0\\r\\n\\r\\n" >&0; read -r; } <> /dev/tcp/127.0.0.1/${port}; do sleep 0.1; done
      test -z "$old" || docker rm $(docker stop $old)`;
  }

  async #measure(tool: Tool, app: string, version: string, script: string): Promise<Cost> {
    const server = this.servers[tool];
    const url = `http://127.0.0.1:${server.engine.container.port(tool === 'rollcall' ? 80 : this.#baselinePort)}`;
    const get = () =>
      request(url, { headers: { host: `${app}.test` } }).then(
        (response) => (response.status === 200 ? response.text().trim() : undefined),
        () => undefined,
      );
    const [diskBefore, wasServing] = await Promise.all([server.diskBytes(), get()]);
    const { cpuMs, result } = await server.cpuDuring(async () => {
      const from = performance.now();
      const seconds = () => (performance.now() - from) / 1_000;
      const times = { live: 0, alone: 0, exit: 0 };
      const watch = async () => {
        for (let isLast = false; !isLast; await pause(POLL_MS)) {
          isLast = times.exit > 0;
          const served = await get();
          if (wasServing && !served) throw new Error(`a request failed during \`${script}\``);
          if (served === version) times.live ||= seconds();
          times.alone = served === version ? times.alone || seconds() : 0;
        }
      };
      await Promise.all([
        watch(),
        this.laptop.shell(`cd /${app}; ${script}`).finally(() => (times.exit = seconds())),
      ]);
      return times;
    });
    if (!result.alone) throw new Error(`${version} is not served after \`${script}\``);
    return { ...result, cpu: cpuMs / 1_000, diskBytes: (await server.diskBytes()) - diskBefore };
  }
}
