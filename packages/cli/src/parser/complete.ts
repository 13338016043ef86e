import { locateCluster } from '@rollcall/app-file';
import { clusterNames, displayName, readCluster, requireAnyNodes, targetNames } from '@rollcall/deploy';
import { connectTo } from '@rollcall/drivers';
import { positionalNames } from '../commands/command.ts';
import { COMPLETION_REQUEST } from '../commands/completion.ts';
import { findCommand } from '../commands/index.ts';
import type { Host } from '../host.ts';

const CLUSTER_OPTIONS = ['--cluster', '-c'];

/**
 * Completes names that only the engine knows: clusters after `--cluster`, and nodes or services as a command's argument.
 *
 * @returns undefined for any other word, or when no completion was requested
 */
export async function completeNames(words: readonly string[], host: Host): Promise<string[] | undefined> {
  const [request, , name, ...rest] = words;
  if (request !== COMPLETION_REQUEST) return undefined;
  const isCluster = CLUSTER_OPTIONS.includes(rest.at(-2) ?? '');
  const command = findCommand(name);
  const [argument = ''] = command && !rest.at(-1)?.startsWith('-') ? positionalNames(command) : [];
  if (!isCluster && argument !== 'node' && argument !== 'target') return undefined;
  try {
    const at = rest.findIndex((word) => CLUSTER_OPTIONS.includes(word));
    const cluster = at < 0 || isCluster ? undefined : rest[at + 1];
    const location = await locateCluster({ cluster, file: [] }, host);
    // Unlike a command, completion must not prompt.
    const engine = await (location.host === undefined ? host.connect() : connectTo(location.host));
    if (isCluster) return clusterNames(await engine.containers());
    const found = await requireAnyNodes(await readCluster({ name: location.name, engine }));
    return argument === 'node' ? found.containers.map(displayName) : targetNames(found);
  } catch {
    // Without an engine there is nothing to complete, and a message would end up in the command line.
    return [];
  }
}
