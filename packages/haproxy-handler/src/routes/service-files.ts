import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Log } from '@rollcall/membership';
import { readIfPresent, writeIfChanged } from '@rollcall/templating/files';
import * as v from 'valibot';
import type { AwayService } from './away-services.ts';

const AwayFile = v.array(
  v.object({
    service: v.string(),
    backend: v.string(),
    /** The routes, under the key that earlier versions use. */
    claims: v.array(v.object({ route: v.string(), since: v.number() })),
    port: v.exactOptional(v.number()),
    otherPorts: v.exactOptional(v.array(v.number())),
    settings: v.exactOptional(v.string()),
  }),
);

/** Loads the services without nodes that the previous handler knew. */
export async function loadAwayServices(path: string, log: Log): Promise<readonly AwayService[]> {
  const text = await readIfPresent(path).catch(() => undefined);
  if (text === undefined) return [];
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), AwayFile), text);
  if (parsed.success) return parsed.output.map(({ claims, ...service }) => ({ ...service, routes: claims }));
  log.warn({ path }, 'ignoring an invalid list of services without nodes');
  return [];
}

/** Throws `FileError`. */
export async function saveAwayServices(path: string, away: readonly AwayService[]): Promise<void> {
  const file = away.map(({ routes, ...service }) => ({ ...service, claims: routes }));
  await writeIfChanged(path, `${JSON.stringify(file)}\n`);
}

/**
 * Releases the routes of removed services. The image's `forget-service` command creates an empty file named
 * after the service, and waits until it is deleted.
 *
 * @param forget resolves to false if the service still has nodes, in which case the next call retries
 */
export async function forgetRemovedServices(
  directory: string,
  forget: (service: string) => Promise<boolean>,
): Promise<void> {
  for (const service of await readdir(directory).catch(() => [])) {
    if (await forget(service)) await rm(join(directory, service), { force: true });
  }
}
