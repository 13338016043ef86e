/** Finds and validates the user's container that a sidecar is for. */

import { CLUSTER_LABEL, CliError, didYouMean, type EngineContainer, msg, suggest } from '@rollcall/deploy';
import { isNodeName } from '@rollcall/membership';

/**
 * Finds the container by its name or the start of its ID.
 *
 * @throws CliError `APP_UNFIT` when none or several match, or it does not run
 */
export function findApp(given: string, all: readonly EngineContainer[]): EngineContainer {
  const app = byNameOrId(given, all);
  const { name, labels, state } = app;
  const cluster = labels[CLUSTER_LABEL];
  if (cluster !== undefined) {
    throw new CliError('APP_UNFIT', `the container ${name} is already a node of the cluster "${cluster}"`, {
      advice: msg`It does not need a sidecar. ${suggest('add')} is for containers without the Rollcall runtime.`,
    });
  }
  if (state !== 'running') {
    const start = state === 'paused' ? 'unpause' : 'start';
    throw new CliError('APP_UNFIT', `the container ${name} is not running (${state})`, {
      advice: `Run \`docker ${start} ${name}\`, then try again.`,
    });
  }
  return app;
}

/**
 * Rejects a container whose network mode does not work with a sidecar.
 *
 * @param networkMode the mode as the engine reports it
 * @throws CliError `APP_UNFIT`
 */
export function requireOwnNetwork({ name }: EngineContainer, networkMode: string): void {
  const [mode, other] = networkMode.split(':');
  if (mode === 'container') {
    throw new CliError('APP_UNFIT', `the container ${name} shares the network of another container`, {
      advice: `Add that container instead; it has the same ports. \`docker inspect ${other?.slice(0, 12)}\` shows its name.`,
    });
  }
  if (mode === 'host' || mode === 'none') {
    const why = `it has --network ${mode}`;
    throw new CliError('APP_UNFIT', `the container ${name} cannot be connected to a network: ${why}`, {
      advice: 'Start it on a bridge network, such as the network of the cluster.',
    });
  }
}

/** A shorter text is more likely a misspelled name than an ID. */
const ID = /^[0-9a-f]{4,64}$/;

function byNameOrId(given: string, all: readonly EngineContainer[]): EngineContainer {
  const named = all.find(({ name }) => name === given);
  if (named) return named;
  const [first, ...more] = ID.test(given) ? all.filter(({ id }) => id.startsWith(given)) : [];
  const names = all.map(({ name }) => name);
  if (!first) {
    throw new CliError('APP_UNFIT', `there is no container "${given}"${didYouMean(given, names)}`, {
      advice:
        'Start it first, then pass its name or at least 4 characters of its ID, as shown by `docker ps`.',
    });
  }
  if (more.length === 0) return first;
  const matching = [first, ...more].map(({ name }) => name).join(', ');
  throw new CliError('APP_UNFIT', `several container IDs start with "${given}": ${matching}`, {
    advice: 'Use the container name instead.',
  });
}

/** The name of the sidecar's node: the container's, unless another is given. @throws CliError `USAGE` */
export function nodeNameOf({ name }: EngineContainer, given: string | undefined): string {
  const node = given ?? name;
  if (isNodeName(node)) return node;
  throw new CliError('USAGE', `the container name "${name}" is not a valid node name`, {
    advice: 'Choose a node name with --name.',
  });
}
