import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { dockerTool, POSTGRES, Stage, threeFreePorts } from '@rollcall/testkit';
import { randomLetters, removeNamed } from './named.ts';
import { workspace } from './packed.ts';
import { Terminal } from './terminal.ts';

const WEB = `FROM scratch
COPY --from=rollcall/runtime /opt/rollcall/bin/busybox /bin/
RUN ["/bin/busybox", "sh", "-c", "/bin/busybox --install -s /bin && mkdir -m 777 /data"]
CMD ["sleep", "86400"]`;

/** Each is merged into that part of the Compose file. */
export interface AppChanges {
  readonly backup?: object;
  readonly cluster?: object;
  readonly db?: object;
  readonly web?: object;
  readonly services?: object;
}

/** An app with PostgreSQL on an internal network and a worker with a volume, which are backed up to a directory. */
export async function openBackupApp(prefix: string) {
  const name = `${prefix}${randomLetters()}`;
  const stage = await Stage.open(prefix);
  const [postgres, web, compose, [http, stats, https]] = await Promise.all([
    stage.image(`${name}-db`, POSTGRES),
    stage.image(`${name}-web`, WEB),
    dockerTool('docker-compose'),
    threeFreePorts(),
  ]);
  const repository = join(await stage.directory(), 'my backups');
  const terminal = await Terminal.withCli(await stage.directory(), {
    DOCKER_CONFIG: dirname(dirname(compose)),
  });
  /** @returns both streams, and a last line such as `exit 0` */
  const rollcall = (line: string) => terminal.run(`rollcall ${line} 2>&1; echo "exit $?"`);

  async function deploy(changes: AppChanges = {}, options = ''): Promise<string> {
    const backup = {
      repository,
      password: 'backup-$$ecret',
      schedule: '0 3 29 2 *',
      services: { db: 'postgres', web: 'volumes' },
      ...changes.backup,
    };
    const file = {
      name,
      'x-rollcall': { http, stats, backup, ...changes.cluster },
      services: {
        db: {
          image: postgres,
          environment: { POSTGRES_PASSWORD: 'db&se#cr@t (1)' },
          volumes: ['db:/var/lib/postgresql/data'],
          networks: ['back'],
          ...changes.db,
        },
        web: {
          image: web,
          volumes: ['files:/data'],
          networks: ['default', 'back'],
          'x-rollcall': { port: 'none' },
          ...changes.web,
        },
        ...changes.services,
      },
      volumes: { db: {}, files: {} },
      networks: { back: { internal: true } },
    };
    await writeFile(join(terminal.directory, 'compose.yaml'), JSON.stringify(file));
    return await rollcall(`deploy --watch 0 --ready-limit 200 ${options}`);
  }

  return {
    name,
    stage,
    terminal,
    repository,
    images: { postgres, web },
    httpsPort: https,
    rollcall,
    deploy,
    sql: (query: string) => terminal.run(`rollcall exec db -- psql -U postgres -Atc "${query}"`),
    /** Newest first. */
    snapshots: async (service = ''): Promise<{ id: string; service: string; reason: string }[]> =>
      JSON.parse(await terminal.run(`rollcall backups ${service} --json 2> /dev/null`)),
    /** Runs restic without Rollcall's program. */
    restic: (line: string) =>
      terminal.run(
        `docker run --rm --network none --user 0 -v '${repository}:/repository' -e RESTIC_PASSWORD='backup-$ecret' ` +
          `--entrypoint /opt/rollcall/bin/restic rollcall/backup --repo /repository --no-cache ${line}`,
      ),
    async close() {
      await removeNamed(stage.docker, name);
      await stage.close();
    },
  };
}

/** They are for a service named `cache`. */
export async function redisCommandsOfGuide(): Promise<{ dump: string; restore: string }> {
  const guide = await readFile(join(workspace, 'docs/guides/data/restore-and-recover.md'), 'utf8');
  const [, dump = '', restore = ''] = /dump: (redis-cli.*?)\n +restore: \|\n(.*?)```/s.exec(guide) ?? [];
  return { dump, restore };
}

export type BackupApp = Awaited<ReturnType<typeof openBackupApp>>;
