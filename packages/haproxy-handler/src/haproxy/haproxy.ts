import { readIfPresent, writeIfChanged } from '@rollcall/templating/files';
import { BalancerError } from '../errors.ts';
import { keyOf, type Server, WEB } from '../server.ts';
import { askMaster } from './master-socket.ts';
import {
  alertsIn,
  countStreams,
  FINGERPRINT_VARIABLE,
  parseConnectionCounts,
  parseFingerprint,
  parseNewVersion,
  parseProcesses,
  parseRouteMap,
  parseServerLoads,
  parseServersState,
  type ServerLoad,
} from './output.ts';
import type { CurrentServer, HaproxyState, LoadBalancer, Step } from './state.ts';

/** HAProxy responds in under a millisecond, but may have to wait for the CPU. */
const RESPONSE_TIMEOUT_MS = 5_000;
/** A configuration with thousands of servers takes seconds to load. */
const RELOAD_TIMEOUT_MS = 30_000;

/** Server states are carried over only for a reload. Any other start must not load stale ones. */
const NO_STATES = '1\n# be_id be_name srv_id srv_name srv_addr\n';

/** The arguments select all proxies (-1), their backends and servers (2 + 4), and all server IDs (-1). */
const SHOW_LOADS = 'show stat -1 6 -1';

/** These backends carry calls by name past a service's own backend. The first one's table counts them by server. */
const DIRECT = ['rollcall:direct-tcp', 'rollcall:direct-h1', 'rollcall:direct-h2'];

/** HAProxy takes up to 16 KiB for a command with its payload. */
const ROUTES_BYTES_MAX = 8_192;

/** The start of the master's response if the target process has exited. */
const EXITED = "Can't find the target PID";

/** The master CLI prefix that sends a command to the current worker. */
const CURRENT = '@1';

export interface HaproxyOptions {
  readonly masterSocket: string;
  readonly serverStateFile: string;
  readonly routesFile: string;
  readonly ratesFile: string;
  /** What follows `add server BACKEND/NAME`. */
  readonly addArguments: (server: Server) => Promise<string>;
}

/**
 * Controls this container's HAProxy through the master socket. That socket is set on the command line, so it
 * does not depend on the configuration, and it also reaches old workers after a reload.
 */
export class Haproxy implements LoadBalancer {
  readonly #options: HaproxyOptions;

  constructor(options: HaproxyOptions) {
    this.#options = options;
  }

  async read(): Promise<HaproxyState> {
    const { worker, oldWorkers } = await this.#processes();
    if (worker === undefined)
      throw new BalancerError('HAPROXY_UNREACHABLE', 'No HAProxy process is accepting connections');
    // Address the worker by PID, because a successor would not report this worker's requests in flight.
    const [state, variable, loads, map, ...oldLoads] = await Promise.all([
      this.#askWorker(worker, 'show servers state'),
      this.#askWorker(worker, `get var ${FINGERPRINT_VARIABLE}`),
      this.#askWorker(worker, SHOW_LOADS),
      this.#askWorker(worker, `show map ${this.#options.routesFile}`),
      ...oldWorkers.map((pid) => this.#askOld(pid, SHOW_LOADS)),
    ]);
    const current = parseServerLoads(loads);
    if (!current.has(`${WEB}/BACKEND`)) {
      throw new BalancerError('BACKEND_MISSING', `HAProxy's configuration has no backend "${WEB}"`);
    }
    const { fingerprint, configured } = parseFingerprint(variable);
    const old = oldLoads.map((text) => (text === '' ? undefined : parseServerLoads(text)));
    const direct = await Promise.all([
      this.#directCalls(worker, current),
      ...oldWorkers.map((pid, index) => this.#directCalls(pid, old[index])),
    ]);
    const servers = new Map<string, CurrentServer>();
    for (const server of parseServersState(state)) {
      // A template may have other backends, which are not changed.
      if (!configured.has(server.backend)) continue;
      const key = keyOf(server);
      const { inFlight = 0, requests = 0 } = current.get(key) ?? {};
      const inOld = old.reduce((sum, each) => sum + (each?.get(key)?.inFlight ?? 0), 0);
      const inDirect = direct.reduce((sum, each) => sum + (each?.get(key) ?? 0), 0);
      servers.set(key, { ...server, inFlight: inFlight + inOld + inDirect, requests });
    }
    return { worker, fingerprint, configured, routeMap: parseRouteMap(map), oldWorkers, servers };
  }

  async #directCalls(pid: number, loads: ReadonlyMap<string, ServerLoad> | undefined) {
    if (!DIRECT.some((backend) => loads?.get(`${backend}/BACKEND`)?.inFlight)) return undefined;
    return parseConnectionCounts(await this.#askOld(pid, `show table ${DIRECT[0]}`));
  }

  async currentWorker(): Promise<number | undefined> {
    return (await this.#processes()).worker;
  }

  /** take-ports.c sets this variable. */
  async hasMissedHolder(): Promise<boolean> {
    return (await this.ask('show env HELD_MISSED')).startsWith('HELD_MISSED=');
  }

  async countStreams(): Promise<number> {
    return countStreams(await this.sessions());
  }

  /** The output of `show sess` from all workers. */
  async sessions(): Promise<string> {
    const { worker, oldWorkers } = await this.#processes();
    const processes = [...(worker === undefined ? [] : [worker]), ...oldWorkers];
    const streams = await Promise.all(processes.map((pid) => this.#askOld(pid, 'show sess')));
    return streams.join('\n');
  }

  async apply(step: Step): Promise<void> {
    switch (step.do) {
      case 'add': {
        const { server } = step;
        const key = keyOf(server);
        const commands = [
          `add server ${key} ${await this.#options.addArguments(server)}`,
          `enable health ${key}`,
        ];
        if (server.mode === 'ready') commands.push(`set server ${key} state ready`);
        return await this.#command(commands, /^New server registered\.$/);
      }
      case 'set-address': {
        const { address, port } = step;
        return await this.#command(
          `set server ${keyOf(step)} addr ${address} port ${port}`,
          /changed|no need to change/,
        );
      }
      case 'set-weight':
        return await this.#command(`set server ${keyOf(step)} weight ${step.weight}`);
      case 'enable-check':
        return await this.#command(`enable health ${keyOf(step)}`);
      case 'ready':
      case 'maint':
        return await this.#command(`set server ${keyOf(step)} state ${step.do}`);
      case 'mark-up':
        return await this.#command(`set server ${keyOf(step)} health up`);
      case 'delete':
        return await this.#delete(step);
      case 'set-routes':
        return await this.replaceMap(this.#options.routesFile, step.routeMap);
    }
  }

  /**
   * HAProxy 3.0.11 frees a server that a stream still points to, if the stream has no connection: it chose the server by a
   * cookie, or its connection failed (upstream fix ca686e320). `show sess` prints that pointer, and no further stream picks a
   * server that is in maintenance.
   */
  async #delete(server: Pick<Server, 'backend' | 'name'>): Promise<void> {
    if ((await this.ask('show sess')).includes(` be=${server.backend} srv=${server.name} `))
      throw new BalancerError('SERVER_BUSY', `A stream still refers to the server ${keyOf(server)}`);
    await this.#command(`del server ${keyOf(server)}`, /^Server deleted/);
  }

  /** Replaces a map atomically: a request gets either the old or the new entries. */
  async replaceMap(file: string, entries: ReadonlyMap<string, string>): Promise<void> {
    const version = parseNewVersion(await this.ask(`prepare map ${file}`));
    for (const lines of inParts([...entries].map(([key, value]) => `${key} ${value}`))) {
      await this.#command(`add map @${version} ${file} <<\n${lines.join('\n')}\n`);
    }
    await this.#command(`commit map @${version} ${file}`);
  }

  /** Sends a command to the current worker and returns the response, even if it is an error message. */
  ask(command: string): Promise<string> {
    return this.#ask(`${CURRENT} ${command}`);
  }

  /** Writes the files that HAProxy needs to start. Throws `FileError`. */
  async prepare(): Promise<void> {
    const { routesFile, ratesFile } = this.#options;
    await this.#writeStates(NO_STATES);
    for (const file of [routesFile, ratesFile])
      if ((await readIfPresent(file)) === undefined) await writeIfChanged(file, '');
  }

  async reload(): Promise<void> {
    // Without the saved states, the new worker would send requests to servers that are down.
    await this.#writeStates(`${await this.#ask(`${CURRENT} show servers state`)}\n`);
    const response = await askMaster(this.#options.masterSocket, 'reload', RELOAD_TIMEOUT_MS);
    await this.#writeStates(NO_STATES);
    if (response.startsWith('Success=1')) return;
    throw new BalancerError('START_FAILED', `HAProxy failed to reload: ${alertsIn(response)}`);
  }

  async #writeStates(text: string): Promise<void> {
    await writeIfChanged(this.#options.serverStateFile, text, { durable: false });
  }

  async #askWorker(pid: number, command: string): Promise<string> {
    const text = await this.#ask(`@!${pid} ${command}`);
    if (!text.startsWith(EXITED)) return text;
    throw new BalancerError('HAPROXY_UNREACHABLE', `HAProxy process ${pid} has exited`);
  }

  /**
   * Sends a command to a worker that may exit at any time, such as an old worker after a reload.
   *
   * @returns an empty string if the worker has exited
   */
  async #askOld(pid: number, command: string): Promise<string> {
    try {
      const text = await this.#ask(`@!${pid} ${command}`);
      return text.startsWith(EXITED) ? '' : text;
    } catch (error) {
      const { worker, oldWorkers } = await this.#processes();
      if (worker === pid || oldWorkers.includes(pid)) throw error;
      return '';
    }
  }

  /** @param commands HAProxy runs each of them, even after one that it rejects */
  async #command(commands: string | readonly string[], success = /^$/): Promise<void> {
    const line = [commands]
      .flat()
      .map((command) => `${CURRENT} ${command}`)
      .join('; ');
    const response = await this.#ask(line);
    if (success.test(response)) return;
    const code = /still has connections/.test(response) ? 'SERVER_BUSY' : 'STEP_REFUSED';
    throw new BalancerError(code, `HAProxy rejected "${line}": ${response.replace(/\.$/, '')}`);
  }

  async #processes(): Promise<ReturnType<typeof parseProcesses>> {
    return parseProcesses(await this.#ask('show proc'));
  }

  #ask(command: string): Promise<string> {
    return askMaster(this.#options.masterSocket, command, RESPONSE_TIMEOUT_MS);
  }
}

function inParts(lines: readonly string[]): string[][] {
  const parts: string[][] = [];
  let room = 0;
  for (const line of lines) {
    const bytes = Buffer.byteLength(line) + 1;
    if (bytes > room) {
      parts.push([]);
      room = ROUTES_BYTES_MAX;
    }
    parts.at(-1)?.push(line);
    room -= bytes;
  }
  return parts;
}
