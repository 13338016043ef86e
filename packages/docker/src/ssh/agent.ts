import { execFile } from 'node:child_process';
import { Agent, type ClientRequest } from 'node:http';
import type { Duplex } from 'node:stream';
import { failWithConnection } from './broken-response.ts';
import { destinationArguments, type SshTarget } from './command.ts';
import { SshMaster } from './master.ts';
import { SshSession } from './session.ts';

/** sshd starts to drop connections when 10 are logging in at once (MaxStartups). */
const MAX_OPENING = 4;
/** Each idle session is a `docker` process on the remote host. */
const MAX_IDLE = 8;

/**
 * Sends HTTP requests to a remote engine through the system's ssh.
 *
 * Keep-alive alone would not avoid logins, because the engine closes the connection after each exec. Sessions therefore
 * share SSH connections.
 */
export class SshAgent extends Agent {
  readonly #target: SshTarget;
  readonly #masters: SshMaster[] = [];
  readonly #queue: (() => void)[] = [];
  #opening = 0;
  #needsMaster: Promise<boolean> | undefined;

  constructor(target: SshTarget) {
    super({ keepAlive: true, maxFreeSockets: MAX_IDLE });
    this.#target = target;
  }

  /** Node calls this for each request, although its types omit it. */
  addRequest(request: ClientRequest, options: unknown): void {
    failWithConnection(request);
    (Agent.prototype as SshAgent).addRequest.call(this, request, options);
  }

  override createConnection(_: unknown, done?: (error: Error | null, session: Duplex) => void): undefined {
    // Node's types require a stream even with an error.
    const fail = done as ((error: Error) => void) | undefined;
    this.#inTurn(() => this.#openSession()).then((session) => done?.(null, session), fail);
  }

  async #openSession(): Promise<SshSession> {
    this.#needsMaster ??= needsMaster(this.#target);
    if (!(await this.#needsMaster)) return await SshSession.open(this.#target, ['-o', 'ControlMaster=no']);
    let master = this.#masters.find(({ isAvailable }) => isAvailable);
    if (master === undefined) {
      master = new SshMaster(this.#target);
      this.#masters.push(master);
    }
    return await master.openSession();
  }

  async #inTurn(open: () => Promise<SshSession>): Promise<SshSession> {
    if (this.#opening < MAX_OPENING) this.#opening++;
    else await new Promise<void>((resolve) => this.#queue.push(resolve));
    try {
      return await open();
    } finally {
      const next = this.#queue.shift();
      if (next) next();
      else this.#opening--;
    }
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
