/** The program of a backup node. README.md describes its subcommands. */

import { createReadStream } from 'node:fs';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { text } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { FAILURE_FILE } from '@rollcall/backend';
import { tryWithLock } from '@rollcall/schedule';
import * as v from 'valibot';
import { backUp } from './backup.ts';
import { type BackupConfig, CONFIG_FILE, configSchema, dataConfigSchema, STATE_DIRECTORY } from './config.ts';
import { BACKUP_ERRORS, BackupError, RECORDED_ERRORS } from './errors.ts';
import { adopt } from './lineage.ts';
import { holdSchedule, withLock } from './lock.ts';
import { redact } from './redact.ts';
import { guard } from './rehearsal/guard.ts';
import { observe } from './rehearsal/observe.ts';
import { prepareAccess } from './repository/access.ts';
import { Restic } from './repository/restic.ts';
import { findSnapshot, list, verify } from './repository/snapshots.ts';
import { compareDump, fetchSnapshot, loadDump } from './restore.ts';
import { REASONS, type Result, type Subcommand } from './results.ts';
import { watchingSpace } from './space.ts';
import { swapCommand } from './swap/command.ts';
import { exportLive, exportSnapshot } from './transfer/export.ts';
import { receive } from './transfer/receive.ts';

const USAGE =
  'expected verify, list, backup [REASON], hold, unlock, restic ARGUMENTS, adopt [SNAPSHOT [LATEST]], fetch SNAPSHOT DIRECTORY, receive NAME DIRECTORY, load DIRECTORY, compare DIRECTORY or export [SNAPSHOT]';

const words = process.argv.slice(2);
const { values, positionals } = parseArgs({
  args: words[0] === 'restic' ? ['--', ...words] : words,
  allowPositionals: true,
  options: {
    config: { type: 'string', default: CONFIG_FILE },
    json: { type: 'boolean', default: false },
    reason: { type: 'string', default: 'scheduled' },
    partial: { type: 'boolean', default: false },
    upload: { type: 'boolean', default: false },
    into: { type: 'string' },
    down: { type: 'boolean', default: false },
    database: { type: 'boolean', default: false },
    force: { type: 'boolean', default: false },
  },
});
const [subcommand, first, second] = positionals;
const stopping = new AbortController();
const { signal } = stopping;

async function readConfig<Config>(schema: v.GenericSchema<unknown, Config>): Promise<Config> {
  const json = await text(values.config === '-' ? process.stdin : createReadStream(values.config));
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), schema), json);
  // Valibot's own message would quote the value.
  if (!parsed.success)
    throw new BackupError('BAD_CONFIG', v.getDotPath(parsed.issues[0]) ?? 'not a JSON object');
  return parsed.output;
}

/** @returns undefined for a subcommand that needs the repository */
async function executeLocally(): Promise<Result<Subcommand> | undefined> {
  const read = () => readConfig(dataConfigSchema);
  if (subcommand === 'guard') return guard({ disk: Number(first), memory: Number(second) }, stopping);
  if (subcommand === 'observe') return observe(await read(), signal);
  if (subcommand === 'export' && !first) return exportLive(await read(), exportRequest());
  if (subcommand === 'receive' && first && second) {
    const upload = { input: process.stdin, directory: second, into: values.into, signal };
    return watchingSpace(second, stopping, async () =>
      receive(await read(), upload, { name: basename(first), isDown: values.down }),
    );
  }
  if (subcommand === 'compare' && first) {
    const compare = async () => compareDump(await read(), first, signal, values.upload);
    return { summary: await watchingSpace(first, stopping, compare) };
  }
  if (subcommand !== 'load' || !first) return undefined;
  // The dump is in a volume, and therefore on the same disk as the scratch database.
  const { summary, omitted } = await watchingSpace(first, stopping, async () =>
    loadDump(await read(), first, signal, values.partial),
  );
  return { summary, omitted: omitted.map((each) => redact(each)) };
}

/** The reader closes stdin when it has everything, because Docker discards what an exited container has not delivered. */
function exportRequest() {
  process.stdin.resume().on('end', () => stopping.abort(new BackupError('INTERRUPTED')));
  return { wantsDatabase: values.database, signal };
}

async function execute(restic: Restic, config: BackupConfig): Promise<Result<Subcommand>> {
  const { app, service } = config;
  if (subcommand === 'verify') return verify(restic, app);
  if (subcommand === 'list') return list(restic, app);
  if (subcommand === 'fetch' && first && second) {
    await mkdir(second, { recursive: true });
    return {
      summary: await watchingSpace(second, stopping, () =>
        fetchSnapshot(restic, config, first, second, signal),
      ),
    };
  }
  if (subcommand === 'export' && first) return exportSnapshot(restic, config, first, exportRequest());
  if (subcommand === 'unlock') {
    const isIdle = await tryWithLock(STATE_DIRECTORY, () => restic.untilShared(0));
    return {
      summary: isIdle ? 'The repository has no exclusive lock.' : `A backup of ${service} is running.`,
    };
  }
  if (subcommand === 'backup') {
    // Earlier versions ignore the argument, so `--reason` can name one that they know.
    const reason = v.parse(v.picklist(REASONS), first ?? values.reason);
    const { warnings, ...result } = await backUp(restic, config, { reason, force: values.force, signal });
    return { ...result, warnings: warnings.map((each) => redact(each)) };
  }
  if (subcommand !== 'adopt') throw new BackupError('BAD_CONFIG', USAGE);
  const { snapshots } = await list(restic, app);
  const latest = snapshots.find((each) => each.service === service && each.id === (second ?? each.id));
  await adopt(latest, first === undefined ? undefined : findSnapshot(snapshots, service, first));
  return { summary: `This server now backs up ${service}.` };
}

function describe(result: Result<Subcommand>): string {
  if ('summary' in result) return result.summary;
  if ('tables' in result) return JSON.stringify(result, undefined, 2);
  if ('snapshots' in result)
    return result.snapshots.map(({ id, time, service }) => `${id} ${time} ${service}`).join('\n');
  const { id, service, bytes } = result.snapshot;
  return [`Saved snapshot ${id.slice(0, 8)} of ${service} (${bytes} bytes).`, ...result.warnings].join('\n');
}

function asBackupError(error: unknown): BackupError {
  if (signal.aborted) return signal.reason;
  if (error instanceof BackupError) return error;
  const { message } = error as Error;
  return new BackupError(/ENOSPC|EDQUOT/.test(message) ? 'NO_SPACE' : 'FAILED', message);
}

async function main(): Promise<void> {
  for (const name of ['SIGTERM', 'SIGINT'])
    process.on(name, () => stopping.abort(new BackupError('INTERRUPTED')));
  // Keys stay off the disk, which may also be full.
  const directory = await mkdtemp('/dev/shm/rollcall-backup-');
  let config: BackupConfig | undefined;
  const print = subcommand === 'export' ? console.error : console.log;
  const report = (result: Result<Subcommand>) =>
    print(values.json ? JSON.stringify({ result }) : describe(result));
  try {
    const local = await executeLocally();
    if (local) return report(local);
    config = await readConfig(configSchema);
    const restic = new Restic(await prepareAccess(config.repository, directory), signal);
    if (subcommand === 'restic') {
      process.exitCode = await withLock(STATE_DIRECTORY, signal, () => restic.runAttached(words.slice(1)));
      return;
    }
    report(await execute(restic, config));
  } catch (error) {
    const { code, detail } = asBackupError(error);
    const { message } = new BackupError(code, detail && redact(detail, config?.repository));
    if (values.json) print(JSON.stringify({ error: { code, message } }));
    else console.error(message);
    const remedy = RECORDED_ERRORS.includes(code) ? '. For the repair steps, run: rollcall backups' : '';
    if (subcommand === 'backup' && !values.json) await writeFile(FAILURE_FILE, BACKUP_ERRORS[code] + remedy);
    process.exitCode = 1;
    process.stdin.destroy();
  } finally {
    // A dump is still running if restic failed first.
    stopping.abort();
    await rm(directory, { recursive: true });
  }
}

if (subcommand === 'hold') await holdSchedule();
else if (subcommand === 'swap') console.log(JSON.stringify(await swapCommand(first)));
else await main();
