import { setImmediate } from 'node:timers/promises';
import { type Engine, Interruption } from '@rollcall/deploy';
import { expect, it } from 'vitest';
import type { Command } from '../commands/command.ts';
import { rollback } from '../commands/rollback.ts';
import { recordingHost } from '../commands/test-host.ts';
import { runCommand } from './run.ts';
import { Suggestions } from './suggestions.ts';

it('takes no lock for a dry run', async () => {
  const used: PropertyKey[] = [];
  const engine = new Proxy({}, { get: (_, key) => used.push(key) }) as Engine;
  const command: Command = { ...rollback, run: (_, host) => host.lock(engine, 'shop').then(() => {}) };
  const host = recordingHost();
  await runCommand({ command, values: { 'dry-run': true } }, host, new Suggestions([]));
  expect(used).toEqual([]);
});

it.for([
  [new Error('aborted'), 'interrupted; running containers are left as they are'],
  [new Interruption('Swarm is rolling back shop_web'), 'interrupted; Swarm is rolling back shop_web'],
] as const)('an interrupted command that stops with %s reports: %s', async ([error, message]) => {
  const command: Command = { ...rollback, run: () => setImmediate().then(() => Promise.reject(error)) };
  const host = recordingHost({ signal: AbortSignal.abort() });
  await expect(runCommand({ command, values: {} }, host, new Suggestions([]))).rejects.toMatchObject({
    code: 'INTERRUPTED',
    message,
  });
});
