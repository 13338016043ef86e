import { readdir, rm } from 'node:fs/promises';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { APP_PROTOCOLS, isNodeName, type Log, parseRoute, routesOf } from '@rollcall/membership';
import { readIfPresent, writeIfChanged } from '@rollcall/templating/files';
import * as v from 'valibot';
import { backendFor, type RegisteredServer, WEB } from '../server.ts';

const whole = (least: number, most: number) =>
  v.pipe(v.number(), v.integer(), v.minValue(least), v.maxValue(most));

const timestamp = v.pipe(v.string(), v.isoTimestamp());
const route = v.pipe(
  v.string(),
  v.check((text) => parseRoute(text) === text),
);

const NodeFile = v.object({
  name: v.string(),
  address: v.pipe(
    v.string(),
    v.check((text) => isIP(text) !== 0),
  ),
  port: whole(1, 65_535),
  weight: whole(1, 256),
  boot: v.pipe(v.string(), v.regex(/^[0-9a-z]{1,32}$/)),
  mode: v.picklist(['ready', 'maint']),
  since: timestamp,
  // The following fields may be missing from files that earlier versions wrote.
  service: v.exactOptional(v.pipe(v.string(), v.regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,31}$/)), WEB),
  routes: v.exactOptional(v.array(v.object({ route, since: timestamp }))),
  identityPort: v.exactOptional(whole(1, 65_535)),
  settings: v.exactOptional(v.string()),
  otherPorts: v.exactOptional(v.array(whole(1, 65_535))),
  release: v.exactOptional(v.string()),
  protocol: v.exactOptional(v.picklist(APP_PROTOCOLS)),
});

/** Each save also verifies this many files of unchanged servers, in case one has been damaged. */
const COMPARED_AT_ONCE = 100;

/** Keeps one file per registered node, named after it, for users and for a restarted handler. */
export class NodeFiles {
  readonly #directory: string;
  readonly #log: Log;
  /** The server that was last written to each file, least recently verified first. */
  readonly #written = new Map<string, RegisteredServer>();

  constructor(directory: string, log: Log) {
    this.#directory = directory;
    this.#log = log;
  }

  /** Loads the servers from the files. An invalid one is ignored with a warning. */
  async load(): Promise<RegisteredServer[]> {
    const names = (await readdir(this.#directory).catch(() => [])).filter(isNodeName).sort();
    const servers = await Promise.all(names.map((name) => this.#read(name)));
    const found = servers.filter((server) => server !== undefined);
    for (const server of found) this.#written.set(server.name, server);
    return found;
  }

  /**
   * Updates the files. For an unchanged server object, the file only has to exist, although each call
   * verifies the content of 100 such files in rotation. A failed write does not prevent the others.
   *
   * @throws FileError for the first write that failed
   */
  async save(servers: readonly RegisteredServer[]): Promise<void> {
    const registered = new Set(servers.map(({ name }) => name));
    const names = new Set(await readdir(this.#directory).catch(() => []));
    const failures: unknown[] = [];
    const attempt = (task: Promise<unknown>) => task.catch((error) => failures.push(error));
    for (const name of this.#written.keys()) {
      if (registered.has(name)) continue;
      await attempt(rm(join(this.#directory, name), { force: true }).then(() => this.#written.delete(name)));
    }
    const due = new Set([...this.#written.keys()].slice(0, COMPARED_AT_ONCE));
    for (const server of servers) {
      const { name } = server;
      if (this.#written.get(name) === server && names.has(name) && !due.has(name)) continue;
      this.#written.delete(name);
      const text = `${JSON.stringify(fileOf(server), undefined, 2)}\n`;
      await attempt(
        writeIfChanged(join(this.#directory, name), text).then(() => this.#written.set(name, server)),
      );
    }
    if (failures.length > 0) throw failures[0];
  }

  async #read(name: string): Promise<RegisteredServer | undefined> {
    const path = join(this.#directory, name);
    const text = await readIfPresent(path).catch(() => undefined);
    const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), NodeFile), text);
    if (!parsed.success || parsed.output.name !== name) {
      this.#log.warn({ path }, 'ignoring an invalid node file');
      return undefined;
    }
    const file = parsed.output;
    const routes = file.routes?.map((each) => ({ ...each, since: Date.parse(each.since) })) ?? routesOf({});
    const backend = backendFor(file.service, routes);
    const cause = 'was registered when the handler started';
    return { ...file, routes, backend, since: Date.parse(file.since), cause };
  }
}

function fileOf(server: RegisteredServer): v.InferInput<typeof NodeFile> {
  const { name, service, routes, address, port, weight, boot, mode, since } = server;
  const { identityPort, settings, protocol, release, otherPorts } = server;
  return {
    name,
    service,
    routes: routes.map((each) => ({ ...each, since: new Date(each.since).toISOString() })),
    address,
    port,
    weight,
    boot,
    mode,
    since: new Date(since).toISOString(),
    ...(identityPort !== undefined && { identityPort }),
    ...(settings !== undefined && { settings }),
    ...(protocol !== undefined && { protocol }),
    ...(release !== undefined && { release }),
    ...(otherPorts && { otherPorts: [...otherPorts] }),
  };
}
