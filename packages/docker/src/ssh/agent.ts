import { execFile } from 'node:child_process';
import { Agent, type ClientRequest, type IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { SshError } from '../errors.ts';
import { destinationArguments, type SshTarget } from './command.ts';
import { SshMaster } from './master.ts';
import { SshSession } from './session.ts';

/** sshd starts to drop connections when 10 are logging in at once (MaxStartups). */
const MAX_OPENING = 4;
/** Each idle session is a `docker` process on the remote host. */
const MAX_IDLE = 8;
/** How many sessions to keep ready. Opening one takes three round trips, and a request on an open one takes one. */
const SPARE_SESSIONS = 6;

/**
 * Sends HTTP requests to a remote engine through the system's ssh.
 *
 * Keep-alive alone would not avoid logins, because the engine closes the connection after each exec. Sessions therefore
 * share SSH connections, and are opened ahead of demand.
 *
 * A request takes the first session that opens or becomes free, and has it to itself. One is being opened for every
 * waiting request, so a response that never arrives blocks no other.
 */
export class SshAgent extends Agent {
  readonly #target: SshTarget;
  readonly #masters: SshMaster[] = [];
  /** Each of these passes a request on to Node's agent. */
  readonly #waiting: (() => void)[] = [];
  /** Open sessions that Node's agent has not taken yet. */
  readonly #unused = new Set<SshSession>();
  readonly #opening = { needed: 0, spare: 0 };
  #spares = SPARE_SESSIONS;
  /** What `createConnection` reports if there is no session. */
  #failure: Error | undefined;
  /** A waiting request keeps the process alive, whereas a session that is being opened does not. */
  #keepAlive: NodeJS.Timeout | undefined;
  #needsMaster: Promise<boolean> | undefined;

  constructor(target: SshTarget) {
    super({ keepAlive: true, maxFreeSockets: MAX_IDLE });
    this.#target = target;
    this.on('free', () => this.#dispatch());
  }

  /** Node calls this for each request, although its types omit it. */
  addRequest(request: ClientRequest, options: unknown): void {
    failWithConnection(request);
    this.#waiting.push(() => (Agent.prototype as SshAgent).addRequest.call(this, request, options));
    this.#dispatch();
    this.#openSpares();
  }

  override createConnection(_: unknown, done?: (error: Error | null, session: Duplex) => void): undefined {
    const session = [...this.#unused].find(({ destroyed }) => !destroyed);
    if (session) {
      this.#unused.delete(session);
      done?.(null, session.ref());
    } else {
      // Node's types require a stream even with an error.
      (done as ((error?: Error) => void) | undefined)?.(this.#failure);
    }
  }

  get #idle(): Duplex[] {
    const free = Object.values(this.freeSockets).flatMap((sessions) => sessions ?? []);
    return [...free, ...this.#unused].filter(({ destroyed }) => !destroyed);
  }

  /** The sessions that will be left when all have opened, and each waiting request has one. */
  get #surplus(): number {
    return this.#idle.length + this.#opening.needed + this.#opening.spare - this.#waiting.length;
  }

  #dispatch(): void {
    while (this.#waiting.length > 0 && this.#idle.length > 0) this.#waiting.shift()?.();
    while (this.#surplus < 0 && this.#opening.needed < MAX_OPENING)
      void this.#add('needed', this.#openSession());
    clearInterval(this.#keepAlive);
    if (this.#waiting.length > 0) this.#keepAlive = setInterval(() => undefined, 60_000);
  }

  async #openSession(): Promise<SshSession> {
    this.#needsMaster ??= needsMaster(this.#target);
    if (!(await this.#needsMaster)) return await SshSession.open(this.#target, ['-o', 'ControlMaster=no']);
    let master = this.#masters.find(({ isAvailable }) => isAvailable);
    if (master === undefined) {
      master = new SshMaster(this.#target);
      this.#masters.push(master);
      this.#openSpares();
    }
    return await master.openSession();
  }

  /** A spare session never causes a login, and takes no place on a master that the user has started. */
  #openSpares(): void {
    // The sessions that requests are waiting for take their places first.
    setImmediate(() => {
      // Each session costs the server a `docker` process, and most requests return theirs in a moment.
      const busy = Object.values(this.sockets).flat().length;
      for (const master of this.#masters) {
        while (master.isAvailable && this.#surplus + busy < this.#spares)
          void this.#add('spare', master.openSession({ mayLogIn: false }));
      }
    });
  }

  async #add(kind: 'needed' | 'spare', opening: Promise<SshSession>): Promise<void> {
    this.#opening[kind]++;
    try {
      const session = await opening;
      this.#unused.add(session);
      session.once('close', () => this.#unused.delete(session));
      session.once('error', (error) => {
        // The idle sessions have probably lost their connection too, but may not have noticed yet.
        if (error instanceof SshError) for (const idle of this.#idle) idle.destroy();
      });
    } catch (error) {
      this.#failure = error as Error;
      // The server may allow fewer sessions than usual.
      if (kind === 'spare') this.#spares--;
      else this.#waiting.shift()?.();
    }
    this.#opening[kind]--;
    this.#dispatch();
  }
}

/**
 * False if the user already runs a master, which may have taken a password or a second factor, and on Windows, where
 * OpenSSH cannot share connections.
 */
async function needsMaster(target: SshTarget): Promise<boolean> {
  if (process.platform === 'win32') return false;
  return await new Promise((resolve) => {
    execFile('ssh', ['-O', 'check', ...destinationArguments(target)], (error) => resolve(error !== null));
  });
}

/**
 * Makes a connection that breaks during a response fail both the request and the response.
 *
 * docker-modem waits for a JSON response's end or the request's error, and Node may emit neither. Node also ends a
 * response without a length, such as an exec's output, as if it were complete.
 */
function failWithConnection(request: ClientRequest): void {
  request.once('response', (response: IncomingMessage) => {
    request.on('error', (error) => response.destroy(error));
    response.once('error', (error) => request.emit('error', error));
  });
}
