/** `rollcall deploy --compose`. */

import {
  counted,
  createContext,
  keptVolumesText,
  readerWithUnmanagedNodes,
  unusedVolumes,
} from '@rollcall/deploy';
import {
  Compose,
  chooseServices,
  DockerDriver,
  driftWarnings,
  parseProject,
  planComposed,
  requireLocalImages,
  requireStableNetworks,
  untilReported,
  warnIfUpgradeDue,
  withSharedBalancers,
} from '@rollcall/drivers';
import type { clusterOptions } from '../options/common-options.ts';
import type { ValuesOf } from '../options/options.ts';
import { change } from './change.ts';
import type { CommandHost } from './command.ts';
import type { FileDeployOptions } from './deploy-file.ts';

/** @param named if empty, all services with an app are deployed */
export async function deployComposed(
  named: readonly string[],
  options: FileDeployOptions & ValuesOf<typeof clusterOptions>,
  host: CommandHost,
): Promise<void> {
  const program = await Compose.find(options.file, host.signal, undefined, options);
  const definition = parseProject(
    await program.run(['config', '--format', 'json', ...named], options.cluster),
  );
  const name = options.cluster ?? definition.name;
  const engine = await host.connect();
  host.useComposeProject(name);
  // A concurrent deploy would take the plan's sample containers for its own.
  await host.lock(engine, name, { inDryRun: true });
  const readProject = readerWithUnmanagedNodes({ name, engine });
  const read = async () => withSharedBalancers(await readProject());
  const cluster = await untilReported(read, host);
  const services = chooseServices(named, definition, cluster);
  const compose = await requireLocalImages(definition, program, engine, {
    ...host,
    deferredImages: undefined,
  });

  const driver = new DockerDriver(engine, name, host);
  const overrides = { read, keyFile: undefined };
  const context = { ...createContext(driver, cluster, host, options), ...overrides };
  if (options['dry-run']) await requireStableNetworks(services, compose, context);
  const { steps, risks, plans } = await planComposed(
    services,
    { definition, compose, order: options.order },
    context,
  );
  const request = { driver, cluster, overrides, desired: { unmanaged: steps }, risks: async () => risks };
  if (!(await change(request, options, host))) return;

  host.progress.print(keptVolumesText(unusedVolumes(cluster.containers, (await read()).all)));
  for (const warning of await driftWarnings(services, definition, compose, context))
    host.progress.warn(warning);
  await warnIfUpgradeDue(await driver.read(), host);
  for (const { service, current, old, missing } of plans) {
    const how = old.length > 0 ? 'replaced' : 'already up to date';
    host.stdout.write(`${service}: ${counted(current.length + missing, 'node')}, ${how}\n`);
  }
}
