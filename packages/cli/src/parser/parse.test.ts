import fc from 'fast-check';
import { expect, it } from 'vitest';
import { commandName } from '../commands/command.ts';
import { commands } from '../commands/index.ts';
import type { Host } from '../host.ts';
import { runOptions } from '../options/run-options.ts';
import { parseCommandLine } from './parse.ts';

const host = { stdout: { write: () => true } } as unknown as Host;
const valuesOf = async (...words: string[]) => (await parseCommandLine(words, host))?.values;

it('`up` takes the words after -- exactly as they are', async () => {
  const command = ['sleep', '09', '--help', '--nodes', '', ' "a" ', '--'];
  expect(await valuesOf('up', '--nodes', '1', '--', ...command)).toMatchObject({ nodes: 1, command });
});

it('omitted run options are undefined, so that a plain `up` is for all services', async () => {
  const values = await valuesOf('up', '--');
  expect(Object.keys(runOptions).filter((name) => values?.[name] !== undefined)).toEqual([]);
});

it.each([[['--entrypoint', '']], [['--entrypoint=']]])('%j is an empty entrypoint', async (words) => {
  expect(await valuesOf('up', ...words, '--', 'sh')).toMatchObject({ entrypoint: '', command: ['sh'] });
});

it.each(['-T', '--no-tty'])('`exec` takes %s', async (flag) => {
  expect(await valuesOf('exec', flag, 'web', '--', 'sh')).toMatchObject({ target: 'web', 'no-tty': true });
});

it.each(commands.map(commandName).filter((name) => !['up', 'run', 'exec'].includes(name)))(
  '`%s` rejects words after --',
  async (name) => {
    await expect(valuesOf(name, '--', 'sleep', '9')).rejects.toThrow('takes nothing after --');
  },
);

it('a command in the wrong place is pointed to --', async () => {
  await expect(valuesOf('up', '--command', 'sleep')).rejects.toThrow('put the command after --');
  await expect(valuesOf('up', 'sleep')).rejects.toMatchObject({
    advice: expect.arrayContaining(['A command for the app goes after --.']),
  });
});

it.each([
  ['help deplyo', 'unknown command "deplyo"; did you mean'],
  ['down help', 'did you mean --help?'],
  ['-v', 'did you mean --version?'],
  ['completion fish', 'it must be bash or zsh'],
])('`%s` is rejected with a correction', async (line, message) => {
  await expect(valuesOf(...line.split(' '))).rejects.toThrow(message);
});

it('options keep their values in any order, with or without an equals sign', async () => {
  const values = fc.record({
    nodes: fc.integer({ min: 1, max: 50 }),
    text: fc.string(),
    command: fc.array(fc.string(), { minLength: 1 }),
  });
  const order = fc.shuffledSubarray(['nodes', 'env', 'cluster'] as const, { minLength: 3 });
  const property = fc.asyncProperty(
    values,
    order,
    fc.boolean(),
    async ({ nodes, text, command }, names, isJoined) => {
      const given = { nodes: `${nodes}`, env: `TEXT=${text}`, cluster: 'shop' };
      const words = names.flatMap((name) =>
        isJoined ? `--${name}=${given[name]}` : [`--${name}`, given[name]],
      );
      const expected = { nodes, env: { TEXT: text }, cluster: 'shop', command };
      expect(await valuesOf('up', ...words, '--', ...command)).toMatchObject(expected);
    },
  );
  await fc.assert(property, { numRuns: 30 });
});
