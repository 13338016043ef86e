import type { ArchiveFiles } from '@rollcall/docker';
import type { Stage } from '../stage.ts';

const RUN_SCRIPT = '/opt/rollcall/scandir/handler/run';
const NODE = '/opt/rollcall/bin/node ';

/** Returns files that make a node's handler run with these Node.js flags. `NODE_OPTIONS` applies only to the app. */
export async function handlerOptions(stage: Stage, options: readonly string[]): Promise<ArchiveFiles> {
  const container = await stage.create({ image: 'rollcall/webapp' });
  const script = (await container.readFile(RUN_SCRIPT)) ?? '';
  if (!script.includes(NODE)) throw new Error(`${RUN_SCRIPT} does not run ${NODE}:\n${script}`);
  const content = script.replace(NODE, `${NODE}${options.join(' ')} `);
  return { [RUN_SCRIPT]: { content, mode: 0o755 } };
}
