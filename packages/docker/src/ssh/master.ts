import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { SshTarget } from './command.ts';
import { SshSession } from './session.ts';

/** sshd's MaxSessions defaults to 10, and the master uses one. Past a lower limit, ssh connects directly instead. */
const MAX_SESSIONS = 8;

const SOCKET_CHECK_MS = 10;
/** ssh uses this only if the master rejects the session. */
const NO_LOGIN = ['-o', 'ProxyCommand=false'];

/** The directories of the control sockets that are in use. */
const directories = new Set<string>();

/** An SSH connection that sessions share (ControlMaster in ssh_config(5)), so that they need no login of their own. */
export class SshMaster {
  readonly #target: SshTarget;
  readonly #directory = createDirectory();
  readonly #controlPath = join(this.#directory, 'control');
  /** Resolves after the login. */
  readonly #ready: Promise<void>;
  /** Resolves when the engine has responded. */
  readonly #connected: Promise<void>;
  #sessions = 0;
  #isClosed = false;

  constructor(target: SshTarget) {
    this.#target = target;
    // The control socket appears three round trips before the master's own session responds.
    let check: NodeJS.Timeout | undefined;
    const listening = new Promise<void>((resolve) => {
      check = setInterval(() => existsSync(this.#controlPath) && resolve(), SOCKET_CHECK_MS).unref();
    });
    this.#connected = this.#connect();
    this.#ready = Promise.race([listening, this.#connected]).finally(() => clearInterval(check));
  }

  get isAvailable(): boolean {
    return !this.#isClosed && this.#sessions < MAX_SESSIONS;
  }

  /** @throws SshError */
  async openSession({ mayLogIn = true } = {}): Promise<SshSession> {
    const release = () => this.#sessions--;
    this.#sessions++;
    try {
      await this.#ready;
      const options = ['-o', 'ControlMaster=no', '-S', this.#controlPath, ...(mayLogIn ? [] : NO_LOGIN)];
      const session = await SshSession.open(this.#target, options);
      return session.once('close', release);
    } catch (error) {
      release();
      // A master that fails takes its sessions with it, and only its own error has the reason.
      await this.#connected;
      throw error;
    }
  }

  /** The master runs an idle session instead of `ssh -N`, so that it exits even if this process is killed. */
  async #connect(): Promise<void> {
    const options = ['-o', 'ControlMaster=yes', '-o', 'ControlPersist=no', '-S', this.#controlPath];
    try {
      const session = await SshSession.open(this.#target, options);
      session.once('close', () => this.#close());
      session.resume();
    } catch (error) {
      this.#close();
      throw error;
    }
  }

  #close(): void {
    this.#isClosed = true;
    removeDirectory(this.#directory);
  }
}

function createDirectory(): string {
  // A socket's path is limited to 104 bytes, of which ssh needs 17, and ssh expands `%` in it.
  const parent = /^[\w./-]{1,55}$/.test(tmpdir()) ? tmpdir() : '/tmp';
  const directory = mkdtempSync(join(parent, 'rollcall-ssh-'));
  if (directories.size === 0) process.on('exit', removeDirectories);
  directories.add(directory);
  return directory;
}

function removeDirectory(directory: string): void {
  rmSync(directory, { recursive: true, force: true });
  directories.delete(directory);
  if (directories.size === 0) process.off('exit', removeDirectories);
}

function removeDirectories(): void {
  for (const directory of directories) removeDirectory(directory);
}
