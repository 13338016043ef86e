import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { connect, VERSION } from '@rollcall/drivers';
import { writeSources } from '@rollcall/images';
import { Stage } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ClusterUnderTest, imageWith, lostDuring, PATIENCE } from './cluster-under-test.ts';
import { type Outcome, Terminal } from './terminal.ts';

/** The tests build on each other: each starts from the state that the previous one left. */
let stage: Stage;
let cluster: ClusterUnderTest;
/** The balancers' ports. */
let ports: number[];

/** Two commits with the same version number. */
let earlier: Cli;
let later: Cli;

type Cli = (...words: string[]) => Promise<Outcome>;

const EARLIER = '0.0.1';
const NAMES = ['haproxy', 'webapp', 'sidecar'];
const STAMP = '/opt/rollcall/role/sources.json';
const QUICKLY = ['--watch', '0', ...PATIENCE];
const own = (name: string) => `rollcall/${stage.id}-${name}`;

beforeAll(async () => {
  stage = await Stage.open('cli-upgrade');
  cluster = await ClusterUnderTest.open(stage);
  [earlier, later] = [await installed(1), await installed(2)];
  const engine = await connect();
  for (const name of NAMES) {
    stage.ownImage(own(name));
    await engine.buildCarried(await packageOf(1), own(name), () => undefined);
  }
  await cluster.up(
    '--balancers',
    '2',
    '--nodes',
    '1',
    '--image',
    own('webapp'),
    '--balancer-image',
    own('haproxy'),
  );
  const manifest = '/opt/rollcall/node_modules/@rollcall/handler/package.json';
  const mine = await imageWith(
    stage,
    'mine',
    `USER 0\nRUN rm ${STAMP} && sed -i 's/"version": .*/"version": "${EARLIER}",/' ${manifest}\nUSER 7373`,
  );
  await cluster.up('--service', 'mine', '--nodes', '1', '--image', mine, '--route', 'mine.test');
  const app = `${stage.id}-app`;
  const cmd = ['node', '/opt/rollcall/demo/server.js'];
  await stage.run({ image: 'rollcall/webapp', name: app, hostname: 'shop', cmd, healthCheck: 'never' });
  await cluster.succeed('add', app, '--port', '3000', '--name', 'shop', '--image', own('sidecar'));
  const { nodes } = await cluster.ps();
  ports = nodes.flatMap(({ container }) => container?.published?.http ?? []);
}, 900_000);

afterAll(async () => {
  await cluster?.close();
  await stage?.close();
});

/**
 * Writes the image sources of a commit's package: today's images, under names that only this test uses.
 *
 * @param fault a line for the balancer's Dockerfile
 */
async function packageOf(commit: number, fault = ''): Promise<string> {
  const sources = NAMES.map((name) => {
    const line = name === 'haproxy' ? fault : '';
    const stamp = { image: own(name), version: VERSION, sources: line ? 'bad' : `c${commit}` };
    const file = (text: string) => ({ content: Buffer.from(text), mode: 0o644 });
    const context = new Map([
      ['Dockerfile', file(`FROM rollcall/${name}\nCOPY stamp ${STAMP}\n${line}`)],
      ['stamp', file(JSON.stringify(stamp))],
    ]);
    const labels = {
      ...stage.labels,
      'org.opencontainers.image.title': stamp.image,
      'org.opencontainers.image.version': VERSION,
      'rollcall.sources': stamp.sources,
      'rollcall.committed': `${commit}`,
    };
    return { tag: stamp.image, context, labels, revision: {} };
  });
  const directory = await stage.directory();
  await writeSources(directory, sources);
  const labels = Object.fromEntries(sources.map(({ tag, labels }) => [tag, labels]));
  await writeFile(join(directory, 'labels.json'), JSON.stringify(labels));
  return directory;
}

async function installed(commit: number, fault?: string): Promise<Cli> {
  const imageSources = await packageOf(commit, fault);
  return (...words) => new Terminal([...words, '--cluster', cluster.name], { imageSources }).outcome;
}

it('`ps` reports the nodes that have the same version, but other sources', async () => {
  expect((await earlier('ps')).stderr).toContain(`an upgrade is due for mine1 (${EARLIER}),`);
  const { stderr } = await later('ps');
  for (const nodes of ['ha, ha2', 's1', 'shop']) expect(stderr).toContain(`${nodes} (${VERSION}+c1)`);
});

it('a balancer that does not work in the new version stays in the old one', async () => {
  const broken = await installed(2, 'ENTRYPOINT ["/absent"]');
  const before = await cluster.containers();
  const { code, stderr } = await broken('upgrade', ...PATIENCE);
  expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining('ha was not replaced') });
  expect(await cluster.containers()).toEqual(before);
  for (const port of ports) await cluster.expectServedBy(['s1', 'shop'], `${port}`);
});

it('everything is replaced by a build of the new sources without losing a request', async () => {
  const before = await cluster.containers();
  let output = '';
  const upgrade = async () => {
    const { code, stdout, stderr } = await later('upgrade', '--watch', '1', ...PATIENCE);
    expect(code, stderr).toBe(0);
    output = stdout;
  };
  expect(await lostDuring(cluster, upgrade, ['127.0.0.1', 'mine.test'], ports)).toEqual([]);
  const after = await cluster.containers();
  expect(Object.keys(after)).toEqual(['ha', 'ha2', 'mine1', 's2', 'shop']);
  expect(Object.values(before).filter((id) => Object.values(after).includes(id))).toEqual([before['mine1']]);
  // Built by its user, who has to do that again.
  expect(output).toContain(`mine1 (${EARLIER}): rebuild ${stage.id}:mine`);
  expect(output).toContain('is not fully upgraded');
});

it('the CLI of the earlier commit does not downgrade the cluster', async () => {
  const before = await cluster.containers();
  expect((await earlier('ps')).stderr).toContain('this CLI is older than ha, ha2');
  expect(await earlier('upgrade', ...QUICKLY)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('--allow-downgrade'),
  });
  expect(await cluster.containers()).toEqual(before);
});

it('a second upgrade has nothing to do', async () => {
  const before = await cluster.containers();
  expect((await later('upgrade', ...QUICKLY)).stdout).toContain('(no changes)');
  expect(await cluster.containers()).toEqual(before);
});
