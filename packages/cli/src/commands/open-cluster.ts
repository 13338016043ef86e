import { type ClusterLocation, type ClusterSelection, locateCluster } from '@rollcall/app-file';
import {
  CliError,
  type Cluster,
  type Driver,
  type Engine,
  msg,
  readPreviews,
  requireKind,
  restoringApp,
  resumedRestore,
  suggest,
  unfinishedRestore,
} from '@rollcall/deploy';
import { type DriverKeys, openDriver } from '@rollcall/drivers';
import { type ChangeOptions, change } from './change.ts';
import type { CommandHost } from './command.ts';
import { connectToServer, type SetupOptions } from './new-server.ts';

/**
 * Returns the driver of the cluster that the options or the app file name. The cluster need not exist yet. A
 * command that changes it holds its lock from here on.
 */
export async function openCluster(values: ClusterSelection, host: CommandHost): Promise<Driver> {
  return await openClusterAt(await locateCluster(values, host), host);
}

/** @param options those with which an interrupted restore is resumed */
export async function openClusterAt(
  location: ClusterLocation,
  host: CommandHost,
  options: ChangeOptions & SetupOptions = { 'dry-run': false },
): Promise<Driver> {
  const { engine, driver } = await connectToDriver(location, host, undefined, options);
  if (await host.lock(engine, location.name)) await resumeRestore(driver, await driver.read(), options, host);
  if (location.preview) requireKind('preview', ...(await Promise.all([driver.read(), readPreviews(engine)])));
  return driver;
}

/** Completes or cancels an interrupted restore, before a command relies on what is running. @returns whether there was one */
export async function resumeRestore(
  driver: Driver,
  cluster: Cluster,
  options: ChangeOptions,
  host: CommandHost,
): Promise<boolean> {
  const record = unfinishedRestore(cluster);
  const announcement = { kind: 'restore', action: 'cleanup of an interrupted restore' } as const;
  if (record)
    await change(
      { driver, cluster, desired: restoringApp(resumedRestore(record, cluster)), announcement },
      options,
      host,
    );
  return record !== undefined;
}

/** @param keys those of an app file that is being deployed */
export async function connectToDriver(
  location: Pick<ClusterLocation, 'name' | 'host' | 'isFromFile'>,
  host: CommandHost,
  keys?: DriverKeys,
  options?: SetupOptions,
): Promise<{ engine: Engine; driver: Driver }> {
  return await openDriver(await connectToCluster(location, host, options), location, host, keys);
}

/** @throws CliError `USAGE` for a cluster on several hosts, which only its app file can describe */
export function requireSingleHost({ hosts }: Driver, command: string): void {
  if (!hosts) return;
  throw new CliError('USAGE', `\`rollcall ${command}\` does not work on ${hosts.title}`, {
    advice: msg`Change the Compose file, and run ${suggest('deploy')}.`,
  });
}

export async function connectToCluster(
  { host: address }: Pick<ClusterLocation, 'host'>,
  host: CommandHost,
  options: SetupOptions = {},
): Promise<Engine> {
  if (address === undefined) return await host.connect();
  return await connectToServer(address, options, host);
}
