import { Stage, type TestContainer } from '@rollcall/testkit';
import fc from 'fast-check';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { GATEWAY, untilChecked } from './gateway/server.ts';

const VALID = '# A comment\napp shop\napp blog\nhost shop.test shop\ndefault shop\n';

let stage: Stage;
let gateway: TestContainer;

const apply = (table: string) => gateway.exec([GATEWAY, 'apply', table]);
const stored = () => gateway.readFile('/var/lib/rollcall-gateway/table');

beforeAll(async () => {
  stage = await Stage.open('gateway-table');
  gateway = await stage.run({
    image: 'rollcall/haproxy',
    entrypoint: [GATEWAY, 'run'],
    user: '0:0',
    network: 'none',
    healthCheck: 'never',
  });
  await untilChecked(gateway);
});
beforeEach(async () => {
  if ((await stored()) !== VALID) await apply(VALID);
});
afterAll(() => stage?.close());

it.each([
  ['host SHOP.test blog', '"host shop.test" is already on line 4'],
  ['default blog', '"default" is already on line 5'],
  ['host a.*.test blog', '"a.*.test" is not a host name'],
  ['host bücher.test blog', '"bücher.test" is not a host name in ASCII'],
  ['host a.test wiki', 'the line "app wiki" is missing'],
  ['host a.test', 'expected "host HOST APP"'],
  ['app ../shop', '"../shop" is not the name of an app'],
  ['http ../80', '"../80" is not an address with a port'],
  ['proxy 10.0.0.999/8', '"10.0.0.999/8" is not an address or a network'],
  ['headers 257 shop', 'the header limit must be a number of KiB up to 256'],
  ['route a.test', '"route" is not one of'],
])('a table with `%s` is rejected, and the previous one stays', async (line, why) => {
  expect(await apply(VALID + line)).toMatchObject({
    exitCode: 65,
    stderr: expect.stringContaining(`line 6: ${why}`),
  });
  expect(await stored()).toBe(VALID);
});

it('a table that HAProxy rejects is not stored either', async () => {
  expect(await apply(`${VALID}proxy 1:::2`)).toMatchObject({ exitCode: 65 });
  expect(await stored()).toBe(VALID);
});

it('a new comment is stored without a reload', async () => {
  const before = (await gateway.logs()).match(/Reloading/g);
  await apply(`${VALID}# "100%" $HOME`);
  expect((await gateway.exec([GATEWAY, 'table'])).stdout).toBe(`${VALID}# "100%" $HOME`);
  expect((await gateway.logs()).match(/Reloading/g)).toEqual(before);
});

it('any valid names are loaded, whatever the case, whitespace and line endings', async () => {
  const table = fc.record({
    app: fc.stringMatching(/^[A-Za-z0-9][\w.-]{0,62}$/),
    host: fc.stringMatching(/^(\*\.)?\w[\w-]{0,9}(\.[\w-]{1,9}){0,3}$/),
    start: fc.constantFrom('', '\uFEFF', ' '),
    gap: fc.constantFrom(' ', '\t', '  '),
    end: fc.constantFrom('\n', '\r\n', ' # note\n\n'),
  });
  const property = fc.asyncProperty(table, async ({ app, host, start, gap, end }) => {
    const lines = [`host ${host} ${app}`, `app ${app}`, `default ${app}`, 'proxy fd00::/8', 'http :::80'];
    expect(await apply(start + lines.join(end).replaceAll(' ', gap))).toMatchObject({
      exitCode: 0,
      stderr: '',
    });
    expect(await gateway.readFile(`/var/lib/rollcall-gateway/apps/${app}.hosts`)).toBe(
      `own ${host.toLowerCase()}\nown *\n`,
    );
  });
  const longest = { app: 'a'.repeat(63), host: 'A.test', start: '\uFEFF', gap: '\t', end: '\r\n' } as const;
  await fc.assert(property, { numRuns: 10, examples: [[longest]], endOnFailure: true });
});
