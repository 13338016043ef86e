import { isIPv6 } from 'node:net';
import { all, CliError, type Engine, msg, type Progress, suggest } from '@rollcall/deploy';
import { connectTo } from '../docker/connect.ts';
import { DockerEngine } from '../docker/docker-engine.ts';
import { swarmIdentity } from './engine/connect.ts';
import type { SwarmEngine } from './engine/swarm-engine.ts';
import type { SwarmHost, SwarmSettings } from './model.ts';

/** The address of a host's engine. By default, it is reached like the manager, at the address that Swarm knows. */
export function engineAddress(
  { name, address }: Pick<SwarmHost, 'name' | 'address'>,
  { hosts = {} }: SwarmSettings,
  manager: string,
): string {
  const given = Object.entries(hosts).find(([key]) => key.toLowerCase() === name.toLowerCase())?.[1];
  const [, user = '', port = ''] = /^ssh:\/\/([^/]*@)?[^/]*?(:\d+)?(?:\/|$)/.exec(manager) ?? [];
  return given || `ssh://${user}${isIPv6(address) ? `[${address}]` : address}${port}`;
}

/** Direct connections to the hosts, for what Swarm does not carry: images and terminals. */
export class HostEngines {
  readonly #manager: SwarmEngine;
  readonly #engines = new Map<string, Promise<Engine>>();

  constructor(manager: SwarmEngine) {
    this.#manager = manager;
  }

  /**
   * @param purpose completes "cannot connect to the host NAME"
   * @throws CliError `HOST_UNREACHABLE`
   */
  async of(host: SwarmHost, purpose: string): Promise<Engine> {
    const { managerId, docker, host: address, variables } = this.#manager;
    if (host.id === managerId) return new DockerEngine(docker, address, variables);
    const connecting = this.#engines.get(host.id) ?? this.#connect(host);
    this.#engines.set(host.id, connecting);
    return await connecting.catch((error: unknown) => {
      if (!(error instanceof CliError)) throw error;
      throw new CliError('HOST_UNREACHABLE', `cannot connect to the host ${host.name} ${purpose}`, {
        advice: [
          `The reason: ${error.message}.`,
          ...error.adviceText,
          msg`To use another address, set x-rollcall.swarm.hosts.${host.name} and run ${suggest('deploy')}.`,
        ],
        cause: error,
      });
    });
  }

  /** Cleans up on each host. A host that fails only causes a warning. */
  async cleanUp(
    hosts: readonly SwarmHost[],
    progress: Progress,
    action: (engine: Engine) => Promise<void>,
  ): Promise<void> {
    await all(hosts, async (host) => {
      try {
        await action(await this.of(host, 'to clean up'));
      } catch (error) {
        if (!(error instanceof CliError)) throw error;
        progress.warn(error.message);
      }
    });
  }

  async #connect(host: SwarmHost): Promise<Engine> {
    const address = engineAddress(host, await this.#manager.settings(), this.#manager.host);
    const engine = await connectTo(address);
    // A private address may belong to another machine in this machine's network.
    if ((await swarmIdentity(engine)).id === host.id) return engine;
    throw new CliError('HOST_UNREACHABLE', `the engine at ${address} is on another machine`);
  }
}
