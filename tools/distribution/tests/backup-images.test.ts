/** Follows the images of the backup nodes and the monitor on a server, from the first deploy to their removal. */

import { writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import {
  AMPLE_TIME,
  dockerCommand,
  dockerTool,
  outerEnvironment,
  RemoteServer,
  Stage,
} from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Terminal } from './terminal.ts';

const QUICKLY = '--ready-limit 600 --watch 0';
const OPTIONAL = ['rollcall/backup', 'rollcall/monitor'];

/** It has no C library and no passwd file. */
const database = (version: string) => `FROM scratch
COPY --from=rollcall/haproxy /opt/rollcall/bin/busybox /bin/busybox
ENV VERSION=${version}
USER 999
VOLUME /data /unused
STOPSIGNAL SIGKILL
EXPOSE 8000
ENTRYPOINT ["busybox", "httpd", "-f", "-p", "8000"]`;

const BACKUP = {
  repository: '/srv/backups',
  password: 'repository-secret',
  services: { db: { dump: 'echo $$VERSION', restore: 'busybox cat' } },
};

// The tests build on each other.
describe.each([false, true])('with swarm: %s', (swarm) => {
  let stage: Stage;
  let server: RemoteServer;
  let terminal: Terminal;
  let image: string;

  async function rollcall(line: string): Promise<string> {
    const output = await terminal.run(`rollcall ${line} 2>&1; echo "exit $?"`);
    expect(output).toMatch(/exit 0\n$/);
    return output;
  }
  const images = () => server.shell("docker images --format '{{.Repository}}:{{.Tag}}'");
  const container = (service: string) =>
    server.shell(`docker ps --quiet --filter label=rollcall.service=${service}`);
  const containers = () => Promise.all(['db', 'backup-db', 'monitor'].map(container));
  const inBackupNode = async (line: string) =>
    server.shell(`docker exec ${await container('backup-db')} ${line}`);
  const build = (tag: string, text: string) =>
    server.shell(`echo '${text}' | docker build --quiet --tag ${tag} -`);

  async function deploy(backup: object | undefined, VERSION: string, options = '--yes'): Promise<string> {
    const web = {
      image: 'rollcall/webapp',
      scale: 1,
      environment: { ...AMPLE_TIME, VERSION },
      'x-rollcall': { route: '/' },
    };
    const file = {
      name: 'shop',
      'x-rollcall': { host: server.host, swarm, backup },
      services: { web, db: { image, pull_policy: 'never', volumes: ['data:/data'] } },
      volumes: { data: {} },
    };
    await writeFile(join(terminal.directory, 'compose.yaml'), JSON.stringify(file));
    return await rollcall(`deploy ${QUICKLY} ${options}`);
  }

  async function dumpedVersion(): Promise<string> {
    await rollcall('backup');
    const restic = `busybox env RESTIC_PASSWORD=${BACKUP.password} /opt/rollcall/bin/restic`;
    return await inBackupNode(`${restic} --quiet --no-cache --repo /rollcall/repository dump latest db.dump`);
  }

  beforeAll(async () => {
    stage = await Stage.open('backup-images');
    server = await RemoteServer.start(stage, {
      dataDirectory: await stage.directory(),
      images: ['rollcall/haproxy:latest', 'rollcall/runtime:latest'],
    });
    image = await stage.image('db', database('one'));
    terminal = await Terminal.withCli(await stage.directory(), {
      DOCKER_CONFIG: dirname(dirname(await dockerTool('docker-compose'))),
      PATH: [server.bin, outerEnvironment()['PATH'], dirname(await dockerCommand())].join(delimiter),
    });
    if (swarm) await server.shell('docker swarm init --dispatcher-heartbeat 30s');
  });
  afterAll(() => stage?.close());

  it('sends neither for an app without backups, nor in a dry run', async () => {
    await deploy(undefined, '1');
    expect(await deploy(BACKUP, '1', '--dry-run')).toContain('backup-db');
    expect(await images()).not.toMatch(/rollcall\/(backup|monitor)|backup-node/);
  });

  it("sends both for an app with backups, and gives the dump no volume for the image's VOLUME", async () => {
    await deploy(BACKUP, '2');
    for (const name of OPTIONAL) expect(await images()).toContain(name);
    const volumes = await server.shell('docker volume ls --quiet');
    expect(await dumpedVersion()).toBe('one');
    expect(await server.shell('docker volume ls --quiet')).toBe(volumes);
    expect(await inBackupNode('busybox stat -f -c %T /unused')).toBe('tmpfs');
  });

  it("upgrades both nodes, with the running database's image although its name has moved", async () => {
    const [db, ...nodes] = await containers();
    for (const name of OPTIONAL) await build(name, `FROM ${name}\nUSER 0\nRUN touch /opt/newer\nUSER 7373`);
    await build(image, database('two'));
    await rollcall(`upgrade ${QUICKLY}`);
    expect(await container('db')).toBe(db);
    for (const id of await containers()) expect(nodes).not.toContain(id);
    expect(await inBackupNode('busybox ls /opt')).toContain('newer');
    expect(await dumpedVersion()).toBe('one');
  });

  it('backs up, rolls back and deploys after a prune, and replaces none of them', async () => {
    const before = await containers();
    await server.shell('docker image prune --all --force');
    expect(await dumpedVersion()).toBe('one');
    await rollcall(`rollback --yes ${QUICKLY}`);
    await deploy(BACKUP, '3');
    expect(await containers()).toEqual(before);
  });

  it('leaves no image or volume of its own', async () => {
    await rollcall('down --volumes --yes');
    await terminal.run(`DOCKER_HOST=${server.host} rollcall images remove`);
    expect(await images()).not.toMatch(/rollcall|backup-node/);
    expect(await server.shell('docker volume ls --quiet')).toBe('');
  });
});
