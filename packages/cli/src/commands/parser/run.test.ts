import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import type { Engine } from '../../engine/engine.ts';
import type { Host } from '../../host.ts';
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
