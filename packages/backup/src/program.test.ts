import { createReadStream } from 'node:fs';
import { expect, it } from 'vitest';
import { lines, run, stream } from './program.ts';

const options = { signal: new AbortController().signal, failure: 'DUMP_FAILED' } as const;

it.each([
  [['sh', '-c', 'echo rows; echo broken >&2; exit 3'], 'sh exited with code 3\nbroken'],
  [['sh', '-c', 'echo rows; kill -9 $$'], 'sh was killed by SIGKILL'],
  [['/missing/dump'], 'dump could not start'],
])('reports the failure of %j', async (command, message) => {
  await expect(lines(command, options)).rejects.toThrow(`the dump failed: ${message}`);
});

it('fails if the input cannot be read, although the program succeeds', async () => {
  await expect(run(['cat'], { ...options, input: createReadStream('/') })).rejects.toThrow('lost its input');
});

it('reports the error of a program that stops reading', async () => {
  const input = createReadStream('/dev/zero');
  await expect(run(['sh', '-c', 'exit 2'], { ...options, input })).rejects.toThrow('exited with code 2');
});

it('stops the children of a program too', async () => {
  const stop = new AbortController();
  const output = stream(['sh', '-c', 'sleep 900 & echo started; wait'], { ...options, signal: stop.signal });
  await output.next();
  stop.abort(new Error('stopped'));
  await expect(output.next()).rejects.toThrow('stopped');
});
