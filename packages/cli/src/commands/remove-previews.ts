import type { ClusterLocation } from '@rollcall/app-file';
import {
  allContainers,
  CliError,
  clusterKind,
  type Driver,
  type Engine,
  expiredPreviews,
  forgetPreview,
  History,
  type PreviewRecord,
  readPreviews,
  requireKind,
  socketsVolume,
} from '@rollcall/deploy';
import { statsVolume } from '@rollcall/deploy/internal';
import { certificatesVolume, openDriver, otherEngine } from '@rollcall/drivers';
import type { ChangeOptions } from './change.ts';
import type { CommandHost } from './command.ts';
import { removeCluster } from './remove-cluster.ts';

/**
 * Removes a preview with its data. Call it under the preview's lock.
 *
 * @throws CliError `PREVIEW_CONFLICT`
 */
export async function removePreview(
  driver: Driver,
  location: ClusterLocation,
  options: ChangeOptions,
  host: CommandHost,
): Promise<void> {
  const cluster = await driver.read();
  const { name, engine } = cluster;
  const records = await readPreviews(engine);
  requireKind('preview', cluster, records);
  if (clusterKind(cluster, records) === 'absent') {
    host.stderr.write(`there is no preview "${name}"\n`);
    return;
  }
  await removeCluster(driver, location, { ...options, service: undefined, volumes: true }, host);
  if (options['dry-run']) return;
  // A failed deploy, an interrupted removal or a prune leaves these without a container.
  await (await History.read(cluster)).discard();
  await engine.removeVolume(certificatesVolume(name));
  for (const volume of [socketsVolume(name), statsVolume(name)]) await engine.removeVolume(volume);
  // Compose names the images that it builds after the preview, so no later build replaces them.
  const services = new Set([
    ...location.services,
    ...allContainers(cluster).flatMap((each) => each.service ?? []),
  ]);
  for (const builder of [engine, await otherEngine(engine, host)]) {
    for (const service of services) await builder?.removeUnusedImage(`${name}-${service.toLowerCase()}`);
  }
  await forgetPreview(name, engine);
}

/**
 * Ends a deploy by removing its app's expired previews. A failure is only a warning, and the next deploy tries again.
 *
 * @param records the candidates, which are checked again under their own locks
 */
export async function expirePreviews(
  {
    app,
    engine,
    records,
  }: { readonly app: string; readonly engine: Engine; readonly records: readonly PreviewRecord[] },
  isDryRun: boolean,
  host: CommandHost,
): Promise<void> {
  for (const { name, cluster } of expiredPreviews(records, app, Date.now())) {
    if (isDryRun) {
      host.stdout.write(`The deploy would remove the expired preview ${name}.\n`);
      continue;
    }
    try {
      await host.unlock({ isFinal: true });
      await host.lock(engine, cluster);
      const expired = expiredPreviews(await readPreviews(engine), app, Date.now());
      if (!expired.some((each) => each.cluster === cluster)) continue;
      host.progress.print(`Removing the expired preview ${name}.\n`);
      const location = { name: cluster, host: engine.host, isFromFile: true, services: [] };
      const { driver } = await openDriver(engine, location, host);
      // The deploy's result stays the last thing on stdout.
      await removePreview(
        driver,
        location,
        { 'dry-run': false, yes: true },
        { ...host, stdout: host.stderr },
      );
    } catch (error) {
      if (!(error instanceof CliError) || host.signal.aborted) throw error;
      host.progress.warn(`the expired preview ${name} was not removed: ${error.message}`);
    }
  }
}
