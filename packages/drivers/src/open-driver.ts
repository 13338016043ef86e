/** Chooses a cluster's driver. No code above this file knows which ones exist. */

import { CliError, type Driver, type Engine, type MultiHostRules, type Session } from '@rollcall/deploy';
import { DockerDriver } from './docker/driver.ts';
import type { ImageHost } from './images/obtain.ts';
import { RECREATE_ADVICE, type SwarmSettings } from './swarm/model.ts';
import { swarmRules } from './swarm/rules.ts';
import { runsOnSwarm } from './swarm/runs-on-swarm.ts';

/** The keys of x-rollcall that choose a driver. */
export interface DriverKeys {
  readonly swarm?: SwarmSettings | undefined;
}

export function driverKeys({ swarm }: DriverKeys): DriverKeys {
  return { swarm };
}

/** Undefined for an app on one host. */
export function multiHostRules({ swarm }: DriverKeys): MultiHostRules | undefined {
  return swarm && swarmRules;
}

/**
 * An existing cluster stays on one host or on its Swarm.
 *
 * @param keys what the app file specifies; undefined to accept either
 * @throws CliError `SWARM_UNFIT`, `ENGINE_FAILED`
 */
export async function openDriver(
  engine: Engine,
  { name, isFromFile: hasAppFile }: { readonly name: string; readonly isFromFile: boolean },
  session: Session & ImageHost,
  keys?: DriverKeys,
): Promise<{ engine: Engine; driver: Driver }> {
  const wantsSwarm = keys?.swarm !== undefined;
  const isSwarm = (await runsOnSwarm(engine, name)) ?? wantsSwarm;
  if (keys && wantsSwarm !== isSwarm) {
    const conflict = isSwarm
      ? 'on a Swarm, but the file has no swarm key'
      : 'on one host, but the file has the swarm key';
    throw new CliError('SWARM_UNFIT', `the cluster "${name}" runs ${conflict}`, { advice: RECREATE_ADVICE });
  }
  if (!isSwarm) return { engine, driver: new DockerDriver(engine, name, session, { hasAppFile }) };
  const [{ connectToSwarm }, { SwarmDriver }] = await Promise.all([
    import('./swarm/engine/connect.ts'),
    import('./swarm/driver.ts'),
  ]);
  const manager = await connectToSwarm(engine, name, session.progress);
  return { engine: manager, driver: new SwarmDriver(manager, session, keys?.swarm) };
}
