import { type ContainerOptions, request, Stage, type TestContainer, until } from '@rollcall/testkit';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';

/** This role blocks the handler forever, so a running app proves that it did not wait for the handler. */
const ROLE = `
import { writeFileSync } from 'node:fs';
writeFileSync('/tmp/handler-runs', '');
await new Promise(() => setInterval(() => undefined, 60_000));
`;

const KEY = Buffer.alloc(32, 'rollcall').toString('base64');

let stage: Stage;
beforeAll(async () => {
  stage = await Stage.open('start');
});
afterEach(() => stage.close());

const optionsFor = ({ files, ...more }: Partial<ContainerOptions>): ContainerOptions => ({
  image: 'rollcall/webapp',
  files: { '/opt/rollcall/role/index.js': ROLE, ...files },
  ...more,
});

const exists = async (node: TestContainer, path: string) => (await node.readFile(path)) !== undefined;

async function expectToWait(node: TestContainer): Promise<void> {
  await until('the handler to run', () => exists(node, '/tmp/handler-runs'));
  expect(await exists(node, '/run/rollcall/scandir/app/data/waits')).toBe(true);
}

it('an app starts alongside the handler where the configuration is valid beyond doubt', async () => {
  const node = await stage.run(
    optionsFor({
      files: { '/etc/rollcall/gossip.key': `${KEY}\n` },
      env: { ROLLCALL_PORT: '3000', ROLLCALL_ROUTE: 'shop.example.com/api', ROLLCALL_DRAIN_SECONDS: '60' },
      ports: [3000],
    }),
  );
  await until('the app to respond', () => request(`http://127.0.0.1:${node.port(3000)}/`));
});

describe('an app waits for the handler to judge', () => {
  it.each<[string, Partial<ContainerOptions>]>([
    ['a variable that is unknown', { env: { ROLLCALL_PROT: '3000' } }],
    ['a variable in small letters', { env: { rollcall_port: '3000' } }],
    ['a value that is not allowed', { env: { ROLLCALL_PORT: '70000' } }],
    ['a host name that is no name of a node', { hostname: '_web' }],
    ['a file that has no gossip key', { files: { '/etc/rollcall/gossip.key': 'secret\n' } }],
  ])('%s', async (_what, options) => {
    await expectToWait(await stage.run(optionsFor(options)));
  });

  it('a second network', async () => {
    const node = await stage.create(optionsFor({}));
    await stage.docker.getNetwork(await stage.network()).connect({ Container: node.id });
    await node.start();
    await expectToWait(node);
  });

  it('a gossip port that is taken', async () => {
    const listen = `require('node:net').createServer().listen(7946, () => console.log('listening'))`;
    const other = await stage.run({ image: 'rollcall/webapp', cmd: ['node', '-e', listen] });
    await until('the port to be taken', async () => (await other.logs()).includes('listening'));
    await expectToWait(await stage.run(optionsFor({ network: `container:${other.id}` })));
  });
});

it("the handler loads none of Node's modules that take a megabyte or more, and that it seldom needs", async () => {
  const print = `process.on('exit', () => console.error('loaded', JSON.stringify(process.moduleLoadList)));`;
  const main = '/opt/rollcall/node_modules/@rollcall/handler/dist/main.js';
  const original = await stage.run({ image: 'rollcall/webapp', cmd: ['cat', main] });
  await original.waitForExit();
  const node = await stage.run({
    image: 'rollcall/webapp',
    files: { [main]: `${print}\n${await original.logs()}` },
  });
  await until('the node to be healthy', () => exists(node, '/run/rollcall/healthy'));
  await node.exec(['s6-svc', '-r', '/run/rollcall/scandir/handler']);
  const [, list = ''] = await until('the list', async () => /^loaded (.*)$/m.exec(await node.logs()));
  const loaded: string[] = JSON.parse(list);
  expect(loaded).toContain('NativeModule http');
  expect(loaded.filter((name) => /^NativeModule (crypto|tls|http2|.*undici)$/.test(name))).toEqual([]);
});
