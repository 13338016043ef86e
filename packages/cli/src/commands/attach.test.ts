import { PassThrough, Writable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import type { ExecOptions } from '@rollcall/deploy';
import type { OutputStream } from '@rollcall/docker';
import { expect, it } from 'vitest';
import type { Host } from '../host.ts';
import { runAttached } from './attach.ts';

const values = { command: ['dump'], env: undefined, user: undefined, 'no-tty': false };

/** A command that ignores signals, writes eight times to a stream whose writes fail with `code`, and succeeds. */
function attach(stream: OutputStream, code?: string) {
  const signals: string[] = [];
  let trap: (signal: NodeJS.Signals) => void = () => undefined;
  const error = code === undefined ? undefined : Object.assign(new Error(code), { code });
  const failing = new Writable({ write: (_, __, done) => done(error) }).on('error', () => undefined);
  const host: Host = {
    stdout: new PassThrough(),
    stderr: new PassThrough(),
    [stream]: failing,
    signal: new AbortController().signal,
    trapSignals: (handler) => {
      trap = handler;
    },
    connect: () => Promise.reject(new Error('unused')),
  };
  async function* output() {
    for (let count = 0; count < 8; count += 1)
      yield await setImmediate({ stream, bytes: Buffer.from('row') });
  }
  const done = runAttached(values, host, async ({ signal }: ExecOptions) => {
    await Promise.resolve();
    signal.throwIfAborted();
    return {
      stdin: new PassThrough(),
      output: output(),
      exitCode: async () => 0,
      resize: async () => undefined,
      kill: async (name) => signals.push(name) > 0,
    };
  });
  return { done, signals, send: (signal: NodeJS.Signals) => trap(signal) };
}

it.each(['stdout', 'stderr'] as const)('sends one SIGPIPE when the reader of %s exits', async (stream) => {
  const { done, signals } = attach(stream, 'EPIPE');
  await done;
  expect(signals).toEqual(['SIGPIPE']);
});

it.each(['stdout', 'stderr'] as const)(
  'stops the command and fails when %s is a full disk',
  async (stream) => {
    const { done, signals } = attach(stream, 'ENOSPC');
    await expect(done).rejects.toMatchObject({ code: 'OUTPUT_FAILED', exitCode: 1 });
    expect(signals).toEqual(['SIGPIPE']);
  },
);

it('does not start the command after a signal', async () => {
  const { done, signals, send } = attach('stdout');
  send('SIGINT');
  await expect(done).rejects.toMatchObject({ exitCode: 130 });
  expect(signals).toEqual([]);
});

it('forwards signals to a command that has started, and kills it with the third', async () => {
  const { done, signals, send } = attach('stdout');
  await setImmediate();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGINT'] as const) send(signal);
  await done;
  expect(signals).toEqual(['SIGINT', 'SIGTERM', 'SIGKILL']);
});
