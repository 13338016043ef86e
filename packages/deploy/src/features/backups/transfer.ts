/** Moves a service's data to and from this machine. The service needs no backups for that. */

import { parseOutcome, type Result, type Source, STATE_DIRECTORY } from '@rollcall/backup';
import type { DataConfig } from '@rollcall/backup/internal';
import { isDump } from '../../model/built-in.ts';
import { CliError } from '../../model/errors.ts';
import type { DriverContext } from '../../plan/driver.ts';
import type { Cluster } from '../../state/cluster.ts';
import { collectSecrets, type SecretTexts } from '../../state/secrets.ts';
import { serviceContainers, type Workload } from '../../state/workload.ts';
import { type Backup, runningBackups } from './deployed.ts';
import { runBackupProgram, type Streaming } from './program.ts';
import { BACKUP_SECRET, backupSpec, databaseSource, dataVolumes } from './spec.ts';

/** The template of containers that reach a service's data, but no repository. */
export interface DataAccess {
  readonly backup: Workload;
  readonly secrets: SecretTexts;
}

/**
 * @param filesKind how it mounts files: only `sqlite` can write to them
 * @throws CliError `VOLUME_ABSENT`
 */
export async function dataAccess(
  target: Workload,
  filesKind: 'volumes' | 'sqlite',
  cluster: Cluster,
): Promise<DataAccess & { readonly backup: Backup }> {
  const { service } = target;
  const deployed = runningBackups(cluster).find(
    ({ spec }) => spec.backup.service === service && isDump(spec.backup.kind),
  );
  const source = (await (deployed ? deployedSource(deployed, cluster) : imageSource(target, cluster))) ?? {
    kind: filesKind,
  };
  if (!isDump(source.kind) && Object.keys(dataVolumes(target.spec)).length === 0)
    throw new CliError(
      'VOLUME_ABSENT',
      `${service} is neither PostgreSQL nor MySQL, and writes to no named volume`,
      {
        advice: 'Name the service that has the data.',
      },
    );
  const version = `data-${service}`;
  const own = {
    image: '',
    env: {},
    service: `backup-${service}`,
    backup: { service, kind: source.kind },
    secrets: { [BACKUP_SECRET]: version },
  };
  const others = serviceContainers(cluster).flatMap(({ spec }) => spec ?? []);
  const { volumes: { [STATE_DIRECTORY]: _state, ...volumes } = {}, ...spec } = backupSpec(
    own,
    target.spec,
    others,
    cluster.name,
  );
  const config: DataConfig = { service, source };
  return {
    backup: {
      service: own.service,
      role: 'backend',
      count: 1,
      dependsOn: [],
      imageId: deployed?.imageId,
      spec: { ...spec, volumes },
    },
    secrets: new Map([[version, Buffer.from(JSON.stringify(config))]]),
  };
}

async function deployedSource({ spec }: Backup, { containers, engine }: Cluster): Promise<Source> {
  const texts = await collectSecrets([spec], new Map(), containers, engine);
  return JSON.parse(String(texts.get(spec.secrets?.[BACKUP_SECRET] ?? ''))).source;
}

/** A service's own variables prove nothing, because an app may share its env file with the database. */
async function imageSource(
  { spec, imageId = spec.image }: Workload,
  { engine }: Cluster,
): Promise<Source | undefined> {
  const [variables, volumes] = await Promise.all([
    engine.imageVariables(imageId),
    engine.imageVolumes(imageId),
  ]);
  if (variables?.['PGDATA']) return databaseSource('postgres', spec);
  return volumes.includes('/var/lib/mysql') ? databaseSource('mysql', spec) : undefined;
}

/** Sends content to the program, until that has all of it or has rejected it. */
export function sending(content: AsyncIterable<Buffer>): Streaming {
  return async function* ({ stdin, output }) {
    let isOver = false;
    const feed = async () => {
      for await (const chunk of content) {
        if (isOver) return;
        await new Promise((resolve) => stdin.write(chunk, resolve));
      }
    };
    const failures: unknown[] = [];
    void feed()
      .catch((error: unknown) => failures.push(error))
      .finally(() => stdin.end());
    try {
      yield* output;
    } finally {
      isOver = true;
    }
    if (failures.length > 0) throw failures[0];
  };
}

/**
 * Passes a service's data to `write`, in gzip.
 *
 * @param args those of the subcommand `export`
 * @throws CliError `BACKUP_FAILED`
 */
export async function exportData(
  { backup, secrets }: DataAccess,
  args: readonly string[],
  write: (bytes: Buffer) => Promise<void>,
  context: DriverContext,
): Promise<Result<'export'>> {
  const template = { ...backup, imageId: backup.imageId ?? (await context.driver.imageFor(backup)) };
  let received = 0;
  const result = await runBackupProgram(
    template,
    'export',
    args,
    { ...context, secrets },
    async function* ({ stdin, output }) {
      let [stderr, expected] = ['', Number.POSITIVE_INFINITY];
      for await (const frame of output) {
        if (frame.stream === 'stdout') {
          await write(frame.bytes);
          received += frame.bytes.length;
        } else {
          stderr += frame.bytes;
          const outcome = parseOutcome('export', stderr);
          if (outcome && 'result' in outcome) expected = outcome.result.bytes;
          yield frame;
        }
        if (received >= expected) stdin.end();
      }
    },
  );
  if (received === result.bytes) return result;
  throw new CliError('BACKUP_FAILED', `only ${received} of ${result.bytes} bytes arrived`, {
    advice: 'Try again.',
  });
}
