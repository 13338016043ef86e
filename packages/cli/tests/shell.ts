import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { until } from '@rollcall/testkit';

const PROGRAM = fileURLToPath(new URL('../bin/rollcall.js', import.meta.url));

/** A shell script with real pipes, signals and optionally a terminal. Its `rollcall` replaces the shell that calls it. */
export class Shell {
  readonly exitCode: Promise<number | null>;
  stderr = '';
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #stdout: Buffer[] = [];

  constructor(cluster: string, script: string, { hasTerminal = false }) {
    const program = `"${process.execPath}" "${PROGRAM}"`;
    const text = `rollcall() { command=$1; shift; exec ${program} "$command" -c ${cluster} "$@"; }; ${script}`;
    this.#child = hasTerminal
      ? spawn('script', ['--quiet', '--command', text, '/dev/null'], {
          env: { ...process.env, SHELL: '/bin/sh' },
        })
      : spawn('sh', ['-c', text]);
    this.#child.stdout.on('data', (bytes) => this.#stdout.push(bytes));
    this.#child.stderr.on('data', (bytes) => (this.stderr += bytes));
    this.exitCode = once(this.#child, 'close').then(([code]) => code);
  }

  get stdin(): Writable {
    return this.#child.stdin;
  }

  get stdout(): Buffer {
    return Buffer.concat(this.#stdout);
  }

  async printed(text: string): Promise<void> {
    await until(`the script to print ${text}`, () => this.stdout.includes(text) || this.#child.stdout.closed);
    if (!this.stdout.includes(text)) throw new Error(`the script exited:\n${this.stdout}${this.stderr}`);
  }

  kill(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }
}
