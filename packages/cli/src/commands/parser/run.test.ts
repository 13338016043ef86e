import { PassThrough } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { Engine } from '../../engine/engine.ts';
import type { Host } from '../../host.ts';
import { Interruption } from '../../model/interruption.ts';
import { rollback } from '../rollback.ts';
import type { Command } from './command.ts';
import { runCommand } from './run.ts';

it('takes no lock for a dry run', async () => {
  const used: PropertyKey[] = [];
  const engine = new Proxy({}, { get: (_, key) => used.push(key) }) as Engine;
  const command: Command = { ...rollback, run: (_, host) => host.lock(engine, 'shop') };
  const host = { stderr: new PassThrough(), signal: new AbortController().signal } as unknown as Host;
  await runCommand({ command, values: { 'dry-run': true } }, host);
  expect(used).toEqual([]);
});

it.for([
  [new Error('aborted'), 'interrupted; running containers are left as they are'],
  [new Interruption('Swarm is rolling back shop_web'), 'interrupted; Swarm is rolling back shop_web'],
] as const)('an interrupted command that stops with %s reports: %s', async ([error, message]) => {
  const command: Command = { ...rollback, run: () => setImmediate().then(() => Promise.reject(error)) };
  const host = { stderr: new PassThrough(), signal: AbortSignal.abort() } as unknown as Host;
  await expect(runCommand({ command, values: {} }, host)).rejects.toMatchObject({
    code: 'INTERRUPTED',
    message,
  });
});
