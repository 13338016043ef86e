import { add } from './add.ts';
import { apps } from './apps.ts';
import { backup } from './backup.ts';
import { backups } from './backups.ts';
import { type Command, commandName } from './command.ts';
import { completion } from './completion.ts';
import { dashboard } from './dashboard.ts';
import { deploy } from './deploy.ts';
import { down } from './down.ts';
import { drain } from './drain.ts';
import { exec } from './exec.ts';
import { files } from './files.ts';
import { images } from './images.ts';
import { init } from './init.ts';
import { jobs } from './jobs.ts';
import { logs } from './logs.ts';
import { maintenance } from './maintenance.ts';
import { ps } from './ps.ts';
import { releases } from './releases.ts';
import { remove } from './remove.ts';
import { render } from './render.ts';
import { restart } from './restart.ts';
import { restore } from './restore.ts';
import { rollback } from './rollback.ts';
import { run } from './run.ts';
import { scale } from './scale.ts';
import { schema } from './schema.ts';
import { secrets } from './secrets.ts';
import { stats } from './stats.ts';
import { tunnel } from './tunnel.ts';
import { up } from './up.ts';
import { upgrade } from './upgrade.ts';
import { why } from './why.ts';
import { wrap } from './wrap.ts';

/** The commands in the order of the help. */
export const commandGroups: Readonly<Record<string, readonly Command[]>> = {
  'Everyday commands': [deploy, up, ps, logs, releases, rollback, scale, why, down],
  'Server commands': [apps, stats, dashboard],
  'Container commands': [run, exec, tunnel, restart, jobs],
  'Backup commands': [backup, backups, restore, files],
  'Traffic commands': [drain, maintenance, add, remove],
  'Setup commands': [init, secrets, upgrade, wrap, images, render, schema, completion],
};

export const commands: readonly Command[] = Object.values(commandGroups).flat();

export function findCommand(name: string | undefined): Command | undefined {
  return commands.find((command) => commandName(command) === name);
}
