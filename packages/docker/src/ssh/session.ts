import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { SshError } from '../errors.ts';
import { CONNECT_TIMEOUT_S, dialArguments, type SshTarget } from './command.ts';
import { connectionFailure, disconnection } from './failure.ts';

/**
 * Covers the connection, the login and the engine's first response. It exceeds ssh's own timeout, which
 * produces a better error.
 */
export const LOGIN_TIMEOUT_MS = (CONNECT_TIMEOUT_S + 20) * 1000;
/** How long to wait for the rest of stderr after ssh has exited. A ProxyCommand can keep the pipe open. */
const STDERR_TIMEOUT_MS = 500;
const STDERR_CHARACTERS = 4096;

/** The response to a HEAD request has no body, so the connection is clean after the first empty line. */
const PING = 'HEAD /_ping HTTP/1.1\r\nHost: docker\r\n\r\n';

/** One `ssh … docker system dial-stdio` process, as a socket for Node's HTTP client. */
export class SshSession extends Duplex {
  readonly #target: SshTarget;
  readonly #child: ChildProcessWithoutNullStreams;
  #stderr = '';
  #isOpen = false;

  /**
   * Resolves when the engine has responded through the session. It does not keep the process alive until `ref` is called.
   *
   * @param options additional arguments for ssh
   * @throws SshError
   */
  static async open(target: SshTarget, options: readonly string[]): Promise<SshSession> {
    const session = new SshSession(target, options).unref();
    await session.#ping();
    session.#isOpen = true;
    return session;
  }

  private constructor(target: SshTarget, options: readonly string[]) {
    super({ allowHalfOpen: false });
    this.#target = target;
    // Detached, so that Ctrl-C does not reach ssh: an interrupted command still needs the engine to clean up. ssh
    // exits with this process all the same, because its stdin closes.
    const detached = process.platform !== 'win32';
    const child = spawn('ssh', dialArguments(target, options), { detached, windowsHide: true });
    this.#child = child;
    child.stdout.on('data', (chunk) => {
      if (!this.push(chunk)) child.stdout.pause();
    });
    child.stderr.setEncoding('utf8').on('data', (text) => {
      this.#stderr = (this.#stderr + text).slice(-STDERR_CHARACTERS);
    });
    // A write fails when ssh has exited, and the exit reports the reason.
    child.stdin.on('error', () => undefined);
    child.once('error', ({ message }) => {
      const advice = ['Install the OpenSSH client, and make sure that `ssh` is in PATH.'];
      this.destroy(new SshError(`ssh cannot be started (${message})`, advice));
    });
    child.once('exit', () => setTimeout(() => child.stderr.destroy(), STDERR_TIMEOUT_MS).unref());
    child.once('close', (code, signal) => {
      if (code !== 0) return this.#fail(`ssh exited with ${signal ?? `code ${code}`}`);
      this.push(null);
      // Without a read, an unused session would not close.
      this.read(0);
    });
  }

  #ping(): Promise<void> {
    return new Promise((resolve, reject) => {
      const timeout = `no response within ${LOGIN_TIMEOUT_MS / 1000} s`;
      const timer = setTimeout(() => this.#fail(timeout), LOGIN_TIMEOUT_MS).unref();
      const onEnd = () => this.#fail('the connection closed before the engine responded');
      let response = '';
      const onReadable = () => {
        response += this.read() ?? '';
        if (!'HTTP/'.startsWith(response.slice(0, 5))) this.destroy(shellOutputError(response));
        else if (response.endsWith('\r\n\r\n')) {
          clearTimeout(timer);
          this.off('readable', onReadable).off('end', onEnd);
          resolve();
        }
      };
      // The error listener stays: a session can fail while no request is listening.
      this.on('readable', onReadable).on('end', onEnd).on('error', reject).write(PING);
    });
  }

  #fail(fallback: string): void {
    const stderr = this.#stderr;
    this.destroy(
      this.#isOpen ? disconnection(stderr, fallback) : connectionFailure(this.#target, stderr, fallback),
    );
  }

  override _read(): void {
    this.#child.stdout.resume();
  }

  override _write(chunk: Buffer, _: BufferEncoding, done: () => void): void {
    this.#child.stdin.write(chunk, () => done());
  }

  override _final(done: () => void): void {
    this.#child.stdin.end();
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    for (const pipe of this.#pipes) pipe.destroy();
    this.#child.kill();
    done(error);
  }

  get #pipes(): Socket[] {
    const { stdin, stdout, stderr } = this.#child;
    return [stdin, stdout, stderr] as Socket[];
  }

  ref(): this {
    for (const handle of [this.#child, ...this.#pipes]) handle.ref();
    return this;
  }

  /** An idle session does not keep the process alive. */
  unref(): this {
    for (const handle of [this.#child, ...this.#pipes]) handle.unref();
    return this;
  }

  /** Node's agent calls this on an idle socket. ssh sends its own keep-alive messages. */
  setKeepAlive(): this {
    return this;
  }

  /** Node's agent calls this on an idle socket, to turn off the timeout. */
  setTimeout(): this {
    return this;
  }
}

function shellOutputError(output: string): SshError {
  const [line = ''] = output.trim().split('\n');
  return new SshError(
    `the remote shell printed ${JSON.stringify(line.slice(0, 80))} before the engine responded`,
    ['Make its startup files, such as ~/.bashrc, print nothing in a non-interactive session.'],
  );
}
