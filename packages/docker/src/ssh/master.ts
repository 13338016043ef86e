import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { SshTarget } from './command.ts';
import { SshSession } from './session.ts';

/** sshd's MaxSessions defaults to 10, and the master uses one. Past a lower limit, ssh connects directly instead. */
const MAX_SESSIONS = 8;

/** The directories of the control sockets that are in use. */
const directories = new Set<string>();

/** An SSH connection that sessions share (ControlMaster in ssh_config(5)), so that they need no login of their own. */
export class SshMaster {
  readonly #target: SshTarget;
  readonly #directory = createDirectory();
  readonly #controlPath = ['-S', join(this.#directory, 'control')];
  /** Resolves after the login. */
  readonly #ready: Promise<void>;
  #sessions = 0;
  #isClosed = false;

  constructor(target: SshTarget) {
    this.#target = target;
    this.#ready = this.#connect();
  }

  get isAvailable(): boolean {
    return !this.#isClosed && this.#sessions < MAX_SESSIONS;
  }

  /** @throws SshError */
  async openSession(): Promise<SshSession> {
    const release = () => this.#sessions--;
    this.#sessions++;
    try {
      await this.#ready;
      const session = await SshSession.open(this.#target, ['-o', 'ControlMaster=no', ...this.#controlPath]);
      return session.once('close', release);
    } catch (error) {
      release();
      throw error;
    }
  }

  /** The master runs an idle session instead of `ssh -N`, so that it exits even if this process is killed. */
  async #connect(): Promise<void> {
    const options = ['-o', 'ControlMaster=yes', '-o', 'ControlPersist=no', ...this.#controlPath];
    try {
      const session = await SshSession.open(this.#target, options);
      session.once('close', () => this.#close());
      session.unref().resume();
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
