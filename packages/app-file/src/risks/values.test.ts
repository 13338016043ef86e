import type { Release } from '@rollcall/deploy';
import { expect, it } from 'vitest';
import { valueRisks } from './values.ts';

type Env = Record<string, string>;

/** The last of the environments is being deployed. `secret` in one is the content of a secret. */
function risks(
  all: Env[],
  {
    current = all.length - 1,
    envFiles = ['.env.production'],
    text = '',
    volume = '/app',
    settings = {},
  } = {},
) {
  const specs = all.map(({ secret: _, ...env }, index) => ({
    service: 'web',
    image: '',
    env,
    volumes: { [volume]: 'data' },
    secrets: { token: `${index}` },
    ...settings,
  }));
  const contents = all.map(({ secret = 'same' }) => Buffer.from(secret));
  const releases = specs.map((spec, index) => ({
    number: index + 1,
    previous: index,
    services: [{ service: 'web', spec }],
    secrets: { [index]: contents[index]?.toString('base64') },
  })) as unknown as Release[];
  const find = (number = 0) => releases[number - 1];
  const deploy = {
    specs: specs.slice(-1),
    secrets: new Map(Object.entries(contents)),
    files: [{ path: '', text }],
    envFiles,
  };
  return valueRisks(deploy, {
    current: find(current),
    app: { isProtected: true, envFiles: ['.env.production'] },
    find,
  }).map(({ text, advice }) => advice?.at(-1) ?? text);
}

it('does not mark a rotation, or a new or removed variable', () => {
  expect(
    risks([
      { A: '1', B: '1', secret: '1' },
      { A: '2', C: '', secret: '2' },
    ]),
  ).toEqual([]);
});

it('marks a value that becomes empty, or returns to that of an earlier release', () => {
  expect(
    risks([
      { A: '1', secret: '1' },
      { A: '', secret: '\n' },
    ]),
  ).toEqual(['A becomes empty', '/run/secrets/token becomes empty']);
  expect(risks([{ A: '1' }, { A: '2' }, { A: '1' }])).toEqual([
    'A returns to the value that it had in release 1',
  ]);
});

it('accepts the value of a release that was rolled back, and one that the file spells out', () => {
  expect(risks([{ A: '1' }, { A: '2' }, { A: '2' }], { current: 1 })).toEqual([]);
  for (const environment of ['[A=]', '{ A: "" }'])
    expect(
      risks([{ A: '1' }, { A: '' }], { text: `services: { web: { environment: ${environment} } }` }),
    ).toEqual([]);
});

it('marks another env file only if it makes a difference', () => {
  expect(risks([{ A: '1' }, { A: '1' }], { envFiles: [] })).toEqual([]);
  expect(risks([{ A: '1' }, { A: '2' }], { envFiles: ['.env'] })).toEqual([
    'this deploy reads .env and changes A, but the last one read .env.production',
  ]);
});

it("marks a database's new password, but neither its client's nor a move to a secret", () => {
  const before = { POSTGRES_USER: 'shop', POSTGRES_PASSWORD: 'old' };
  const inFile = (secret: string) => [before, { POSTGRES_PASSWORD_FILE: '/run/secrets/token', secret }];
  const volume = '/var/lib/postgresql/data';
  expect(risks(inFile('new'), { volume })).toEqual([`ALTER USER "shop" PASSWORD 'NEW';`]);
  expect(risks(inFile('old\n'), { volume })).toEqual([]);
  expect(risks(inFile('new'))).toEqual([]);
});

it.each([
  [{ image: 'postgres:17' }, 1],
  [{ image: 'postgres:17', command: ['postgres', '-c', 'jit=off'] }, 1],
  [{ image: 'postgres:17', command: ['pg_dump'] }, 0],
  [{ image: 'postgres:17', tmpfs: { '/var/lib/postgresql/data': '' } }, 0],
  [{ image: 'redis:8' }, 0],
])('without a named volume, a new password for %j has %i marks', (settings, count) => {
  expect(risks([{ POSTGRES_PASSWORD: 'old' }, { POSTGRES_PASSWORD: 'new' }], { settings })).toHaveLength(
    count,
  );
});
