import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { connectEngine } from '@rollcall/engine';
import { WORKSPACE } from '@rollcall/lab';
import { dockerCommand, dockerTool, outerEnvironment, RemoteServer, type Stage } from '@rollcall/testkit';
import { SlowLink } from './slow-link.ts';

export interface Cost {
  readonly roundTrips: number;
  readonly seconds: number;
}

/** An app of two nodes, which is built on this machine and runs on a server with Docker and sshd. */
export interface RemoteApp {
  changeCode(): Promise<void>;
  /** Runs `ssh server true`, which is the least that any command costs. */
  logIn(roundTripMs: number): Promise<Cost>;
  /** @throws Error if the command fails */
  run(program: string, words: readonly string[], roundTripMs: number): Promise<Cost>;
}

const composeFile = (name: string) => `name: ${name}
x-rollcall: { host: "ssh://server:\${LINK_PORT}" }
services:
  web:
    build: .
    deploy: { replicas: 2 }
    x-rollcall: { route: / }
`;

const DOCKERFILE = `FROM scratch
COPY --from=rollcall/runtime /opt/rollcall/bin/busybox /bin/busybox
COPY index.html /srv/
EXPOSE 8000
CMD ["/bin/busybox", "httpd", "-f", "-p", "8000", "-h", "/srv"]
`;

export async function prepareRemoteApp(stage: Stage): Promise<RemoteApp> {
  const [server, compose, docker, cwd, { variables }] = await Promise.all([
    RemoteServer.start(stage),
    dockerTool('docker-compose'),
    dockerCommand(),
    stage.directory(),
    connectEngine({ workspace: WORKSPACE }),
  ]);
  // The CLI of another checkout would not send images from other sources, but it uses those that the server has.
  await server.load(
    await stage.docker.getImages({ names: ['rollcall/haproxy:latest', 'rollcall/runtime:latest'] }),
  );
  const changeCode = () => writeFile(join(cwd, 'index.html'), randomUUID());
  await writeFile(join(cwd, 'compose.yaml'), composeFile(stage.id));
  await writeFile(join(cwd, 'Dockerfile'), DOCKERFILE);
  await changeCode();
  stage.ownImage(`${stage.id}-web`);
  const outer = outerEnvironment();
  const PATH = [server.bin, outer['PATH'], dirname(docker)].join(delimiter);
  const env = { ...outer, ...variables, PATH, DOCKER_CONFIG: dirname(dirname(compose)) };
  const measure = async (command: string, args: (port: string) => string[], roundTripMs: number) => {
    const link = await SlowLink.open(server.port(22), roundTripMs);
    const LINK_PORT = String(link.port);
    const from = performance.now();
    try {
      await promisify(execFile)(command, args(LINK_PORT), { cwd, env: { ...env, LINK_PORT } });
      return { roundTrips: link.roundTrips, seconds: (performance.now() - from) / 1_000 };
    } finally {
      link.close();
    }
  };
  return {
    changeCode,
    logIn: (ms) => measure('ssh', (port) => ['-p', port, 'server', 'true'], ms),
    run: (program, words, ms) => measure(process.execPath, () => [program, ...words], ms),
  };
}
