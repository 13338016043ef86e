import { PassThrough } from 'node:stream';
import type { Engine, Risk } from '@rollcall/deploy';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { TerminalProgress } from '../output/terminal-progress.ts';
import { confirm, type Guard } from './confirm.ts';

beforeEach(() => void vi.stubEnv('CI', ''));
afterEach(() => {
  vi.unstubAllEnvs();
  vi.useRealTimers();
});

interface Situation extends Partial<Guard> {
  /** Undefined while the user types nothing. */
  typed?: string;
  isTTY?: boolean;
  signal?: AbortSignal;
}

async function outcome(
  kind: Risk['kind'],
  { typed, isTTY = true, signal = new AbortController().signal, ...guard }: Situation = {},
) {
  let text = '';
  const stderr = { isTTY, write: (chunk: string) => (text += chunk) };
  const stdin = Object.assign(new PassThrough(), { isTTY });
  if (typed !== undefined) stdin.end(typed);
  const host = { stdin, stdout: new PassThrough(), stderr, signal, progress: new TerminalProgress(stderr) };
  const cluster = { name: 'shop', engine: { host: 'ssh://server' } as Engine };
  const code = await confirm(
    [{ kind, text: 'db is removed' }],
    { cluster, isProtected: false, yes: false, ...guard },
    host,
  ).then(
    () => 'continues',
    (error) => error.code ?? error.message,
  );
  return { code, text };
}

it.each([
  ['change', { typed: 'y\n' }, 'continues'],
  ['change', { typed: ' YES\r\n', isProtected: true }, 'continues'],
  ['change', { typed: '\n' }, 'NOT_CONFIRMED'],
  ['change', { typed: 'yesterday\n' }, 'NOT_CONFIRMED'],
  ['change', { typed: '' }, 'NOT_CONFIRMED'],
  ['change', { signal: AbortSignal.abort() }, 'nothing was changed'],
  ['change', { isTTY: false, typed: 'y\n', isProtected: true }, 'NOT_CONFIRMED'],
  ['deletion', { typed: 'y\n' }, 'NOT_CONFIRMED'],
  ['deletion', { typed: 'shop\n' }, 'continues'],
  ['deletion', { isTTY: false }, 'continues'],
  ['deletion', { yes: true, isProtected: true }, 'continues'],
  ['takeover', { typed: 'y\n' }, 'APP_TAKEN'],
  ['takeover', { isTTY: false }, 'APP_TAKEN'],
  ['takeover', { yes: true }, 'continues'],
] as const)('a %s with %j: %s', async (kind, situation, code) => {
  expect(await outcome(kind, situation)).toMatchObject({ code });
});

it('shows the steps at the prompt if the plan went to a file', async () => {
  const { text } = await outcome('change', { typed: 'y\n', isInPlan: true });
  expect(text).toBe('  ! db is removed\nApply this to shop at ssh://server? [y/N] ');
});

it('treats a CI job with a terminal as a script', async () => {
  vi.stubEnv('CI', 'true');
  expect(await outcome('change')).toEqual({ code: 'continues', text: 'Warning: db is removed.\n' });
});

it('gives up on a forgotten prompt', async () => {
  vi.useFakeTimers();
  const waiting = outcome('change');
  await vi.advanceTimersByTimeAsync(120_000);
  expect(await waiting).toMatchObject({ code: 'NOT_CONFIRMED' });
});
