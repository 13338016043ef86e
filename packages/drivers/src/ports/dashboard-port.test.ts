import { type EngineContainer, sharedLabels } from '@rollcall/deploy';
import { expect, it } from 'vitest';
import { dashboardPort } from './dashboard-port.ts';

function balancer(app: string, stats: number): EngineContainer {
  const spec = { image: 'haproxy', env: {}, published: { bind: '0.0.0.0', http: 80, stats } };
  return {
    name: `${app}-ha`,
    state: 'exited',
    labels: sharedLabels(app, { role: 'balancer', spec }),
  } as EngineContainer;
}

const lock = (app: string) => ({ name: `rollcall.lock.${app}`, labels: {} }) as EngineContainer;

const choose = (name: string, others: EngineContainer[] = [], busy?: number) =>
  dashboardPort({ name, all: [lock(name), ...others] }, '127.0.0.1', async (_, port) =>
    port === busy ? 'another program' : undefined,
  );

it('gives the only app the default, also after its file had another port', async () => {
  expect([await choose('shop'), await choose('shop', [balancer('shop', 2000)])]).toEqual([1936, 1936]);
});

it('avoids the port of a stopped app or of a program, and keeps its choice', async () => {
  const port = await choose('blog', [balancer('shop', 1936)]);
  expect(port).toBeGreaterThanOrEqual(20_000);
  expect([await choose('blog', [], 1936), await choose('blog', [balancer('blog', port)])]).toEqual([
    port,
    port,
  ]);
});

it('separates two deploys that prefer the same port, whichever sees the other', async () => {
  expect(await choose('blog', [lock('shop')])).not.toBe(await choose('shop'));

  const first = balancer('shop', 1936);
  const names = Array.from({ length: 200 }, (_, index) => `app${index}`);
  const ports = await Promise.all(names.map((name) => choose(name, [first])));
  const shared = ports.find((port, index) => ports.indexOf(port) < index);
  const [one = '', other = ''] = names.filter((_, index) => ports[index] === shared);
  const chosen = [await choose(one, [first, lock(other)]), await choose(other, [first, lock(one)])];
  expect(new Set([shared, ...chosen]).size).toBe(3);
});
