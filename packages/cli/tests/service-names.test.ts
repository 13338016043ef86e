import { checkedPlan, execute, type Spec } from '@rollcall/deploy';
import { recordedProgress } from '@rollcall/deploy/testing';
import { AMPLE_TIME, request, Stage, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { withServiceNames } from '../../app-file/src/service-names.ts';
import { ClusterUnderTest } from './cluster-under-test.ts';
import { openContext, runBeforeDeploy } from './executor.ts';

/** Calls the URL in its argument until /tmp/stop exists and once more, and prints each distinct outcome. */
const CALLER = `
  const seen = new Set();
  let isLast;
  do {
    isLast = fs.existsSync('/tmp/stop');
    const outcome = await fetch(process.argv[1]).then(
      async (response) => (response.ok ? (await response.json()).host : response.status),
      (error) => error.cause?.code,
    );
    seen.add(outcome);
    fs.writeFileSync('/tmp/calling', '');
    await timers.promises.setTimeout(50);
  } while (!isLast);
  console.log([...seen].sort().join());`;

let stage: Stage;
let cluster: ClusterUnderTest;
const progress = recordedProgress();

const service = (name: string, more: Partial<Spec> = {}): Spec => ({
  image: 'rollcall/webapp',
  service: name,
  env: { ...AMPLE_TIME, ROLLCALL_PORT: '3000' },
  ...more,
});
const web = service('web', { routes: ['/'] });
const api = service('api');

async function deploy(services: readonly Spec[], balancerEnv: Spec['env'] = {}): Promise<void> {
  const published = { bind: '127.0.0.1', http: Number(cluster.http), stats: Number(cluster.stats) };
  const balancer = { image: 'rollcall/haproxy', env: balancerEnv, published };
  const specs = withServiceNames({ services, plain: [], balancers: [balancer] });
  const withId = async (spec: Spec) => ({
    spec,
    imageId: (await stage.docker.getImage(spec.image).inspect()).Id,
  });
  const balancers = await Promise.all(specs.balancers.map(withId));
  const nodes = await Promise.all(specs.services.map(withId));
  const context = await openContext(cluster.name, progress);
  const plan = await checkedPlan(
    {
      balancers: balancers.map((each) => ({ ...each, node: 'ha', role: 'balancer' })),
      workloads: nodes.map((each) => {
        const name = each.spec.service ?? '';
        return { ...each, service: name, prefix: name, count: 1, role: 'backend', dependsOn: [] };
      }),
      awaitsAll: true,
    },
    context,
  );
  await execute(plan, context);
}

async function inWeb(...command: string[]): Promise<string> {
  const { engine, containers } = await openContext(cluster.name, progress);
  const node = containers.find((each) => each.service === 'web');
  return (await engine.exec(node?.id ?? '', command))?.stdout.trim() ?? '';
}

const callFromWeb = (url: string) => inWeb('node', '--input-type=module', '-e', CALLER, url);

beforeAll(async () => {
  stage = await Stage.open('service-names');
  cluster = await ClusterUnderTest.open(stage);
  await deploy([web]);
});
afterAll(async () => {
  await cluster?.close();
  await stage?.close();
});

it('adds a service without replacing the balancer, and keeps it private', async () => {
  const { ha } = await cluster.containers();
  await deploy([web, api]);
  expect((await cluster.containers())['ha']).toBe(ha);
  for (const host of ['api', 'api:3000']) {
    const response = await request(`http://127.0.0.1:${cluster.http}/`, { headers: { host } });
    expect(response.text()).toContain('"web2"');
  }
  expect(await cluster.succeed('ps')).toMatch(/api +@internal/);
  expect(await cluster.succeed('why', 'http://api:3000')).toContain('api (route @internal)');
});

it('loses no call while the callee is deployed', async () => {
  const outcomes = callFromWeb('http://api:3000/');
  // A failure is reported below, unless the test has failed by then.
  outcomes.catch(() => undefined);
  await until('the first call', () => inWeb('ls', '/tmp/calling'), { accept: (path) => path !== '' });
  await deploy([web, { ...api, env: { ...api.env, VERSION: '2' } }]);
  await inWeb('touch', '/tmp/stop');
  expect(await outcomes).toBe('api1,api2');
});

it('follows a replaced balancer, from nodes and from one-off containers', async () => {
  await deploy([web, { ...api, env: { ...api.env, VERSION: '2' } }], { ROLLCALL_STICKY: 'off' });
  expect(await callFromWeb('http://api/')).toBe('api2');
  const command = [
    'node',
    '-e',
    "fetch('http://api:3000').then((r) => r.json()).then((r) => console.log('from', r.host))",
  ];
  await runBeforeDeploy(command, await openContext(cluster.name, progress));
  expect(progress.lines.join('')).toContain('from api2');
});
