import { defineHandler, parsed, type Role, type RunningRole } from '@rollcall/handler';
import { defineService } from '@rollcall/supervision';
import { describe, expect, it } from 'vitest';
import { conformance } from './conformance.ts';

const good: Role = defineHandler({ name: 'greeter', variables: {}, services: [], start: () => ({}) });

/** The names of the checks that a role fails. */
async function failedBy(role: Role): Promise<string[]> {
  const failed = await Promise.all(
    conformance(role).map(({ name, check }) =>
      check().then(
        () => [],
        () => [name],
      ),
    ),
  );
  return failed.flat();
}

const starting = (running: RunningRole): Partial<Role> => ({ start: () => running });
const text = parsed<string>({
  name: 'ROLLCALL_TEXT',
  about: 'Its text',
  fallback: 'hello',
  allowed: 'words',
  parse: (given) => given,
});
const withText = (change: Partial<typeof text>): Partial<Role> => ({
  variables: { text: { ...text, ...change } },
});
const announcing = {
  backendTags: (config) => {
    const { path } = config as { path: string };
    const rest = { service: 'web', port: 80, state: 'starting', weight: 1 } as const;
    return { ...rest, check: { by: 'http', path } };
  },
} satisfies Partial<Role>;

describe('a role', () => {
  it('without a fault passes', async () => {
    expect(await failedBy({ ...good, ...withText({}) })).toEqual([]);
  });

  it.each<[string, Partial<Role>, string]>([
    ['has an invalid name', { name: 'No Name' }, 'its name is valid'],
    ['takes a variable of every node', withText({ name: 'ROLLCALL_NODE' }), 'its name is valid'],
    [
      'has a variable with an invalid name',
      withText({ name: 'ROLLCALL_a' }),
      'its variables are named ROLLCALL_…',
    ],
    ['does not describe a variable', withText({ about: '' }), 'its variables are named ROLLCALL_…'],
    ['rejects its own default', withText({ parse: () => undefined }), 'each string or number default'],
    [
      'throws at a value',
      withText({
        parse: () => {
          throw new Error('odd');
        },
      }),
      'every value of a variable',
    ],
    [
      "takes the name of every node's service",
      { services: [defineService({ name: 'serf', command: ['true'] })] },
      'its services compile',
    ],
    [
      'stops too slowly',
      { services: [defineService({ name: 'slow', command: ['true'], stop: { order: 3, limitMs: 4_000 } })] },
      'its services compile',
    ],
    [
      'has a service that reads an unknown variable',
      {
        services: [defineService({ name: 'app', command: { variable: 'ROLLCALL_APP', default: ['true'] } })],
      },
      'its services read no ROLLCALL_… variable',
    ],
    [
      'allows values that are too long for tags',
      {
        ...announcing,
        variables: { path: parsed<string>({ ...text, fallback: '/', parse: (given) => given }) },
      },
      'its tags fit',
    ],
    [
      'has a status that is not JSON',
      starting({ status: () => ({ count: 1n }) }),
      'it starts, reports a status before it knows any member',
    ],
    ['cannot undo a drain', starting({ drain: async () => undefined }), 'its drain can be canceled'],
  ])('that %s fails', async (_what, wrong, promise) => {
    const broken = await failedBy({ ...good, ...wrong });
    expect(broken.some((name) => name.startsWith(promise))).toBe(true);
  });

  it('that depends on the number of views fails', async () => {
    let views = 0;
    const viewChanged = () => {
      views += 1;
    };
    const counting = starting({ viewChanged, status: () => ({ views }) });
    expect(await failedBy({ ...good, ...counting })).toEqual(['an unchanged view changes nothing']);
  });
});
