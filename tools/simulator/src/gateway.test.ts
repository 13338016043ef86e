/** The gateway's arrival and departure, and its table of host names. */
import { lockName } from '@rollcall/deploy';
import { WHOLE_SERVER } from '@rollcall/drivers';
import { expect, it } from 'vitest';
import { crashesOf } from './explorer.ts';
import { fingerprint } from './invariants.ts';
import { respondent } from './memory-gateway.ts';
import { SharedServer, type Sites } from './shared-server.ts';
import { isRead } from './simulation.ts';

/** The first app has no HTTPS, so the gateway has to open that port. */
const [SHOP, SALE, BLOG, WIKI] = [
  'http://shop.test',
  'http://sale.test',
  'https://blog.test',
  'http://wiki.test',
] as const;
const ROUTES = { shop: [SHOP, SALE], blog: [BLOG], wiki: [WIKI] };
const ONE = ['shop: deploy'];
const TWO = [...ONE, 'blog: deploy'];
const BOTH = { [SHOP]: 'shop', [BLOG]: 'blog' };

interface Change {
  readonly after: readonly string[];
  readonly routes?: SharedServer['routes'];
  readonly gatewayVersion?: number;
  readonly line: string;
  readonly steady: Sites;
  /** What is served in the end, by all apps that remain. */
  readonly sites: Sites;
}

const CHANGES: Record<string, Change> = {
  'the second app arrives': { after: ONE, line: 'blog: deploy', steady: { [SHOP]: 'shop' }, sites: BOTH },
  'an app changes its host names': {
    after: TWO,
    routes: { shop: [SHOP, WIKI] },
    line: 'shop: deploy',
    steady: BOTH,
    sites: { ...BOTH, [WIKI]: 'shop' },
  },
  'a host name moves': {
    after: TWO,
    routes: { shop: [SHOP], blog: [BLOG, SALE] },
    line: 'blog: deploy --take-host sale.test',
    steady: { ...BOTH, [SALE]: 'shop or blog' },
    sites: { ...BOTH, [SALE]: 'blog' },
  },
  'a third app brings a newer gateway': {
    after: TWO,
    gatewayVersion: 2,
    line: 'wiki: deploy',
    steady: BOTH,
    sites: { ...BOTH, [WIKI]: 'wiki' },
  },
  'the second app goes': {
    after: TWO,
    line: 'blog: down',
    steady: { [SHOP]: 'shop' },
    sites: { [SHOP]: 'shop' },
  },
  'the first app goes': {
    after: TWO,
    line: 'shop: down',
    steady: { [BLOG]: 'blog' },
    sites: { [BLOG]: 'blog' },
  },
  'the first app returns': {
    after: [...TWO, 'shop: down'],
    line: 'shop: deploy',
    steady: { [BLOG]: 'blog' },
    sites: BOTH,
  },
  'the last app goes': { after: [...TWO, 'shop: down'], line: 'blog: down', steady: {}, sites: {} },
};

async function serverAfter(lines: readonly string[], routes = {}): Promise<SharedServer> {
  const server = new SharedServer();
  server.routes = ROUTES;
  for (const line of lines) await server.succeed(line);
  server.routes = { ...ROUTES, ...routes };
  server.transcript = '';
  return server;
}

/** Invariant 10: the apps are served, need no repair, and have a gateway only if they need one. */
async function requireSettled(server: SharedServer, sites: Sites): Promise<void> {
  server.requireServed(sites);
  server.steady = sites;
  const apps = [...new Set(Object.values(sites))];
  const gateways = server.host.all.filter(({ command }) => command?.[0] === 'run');
  expect(gateways.length, server.transcript).toBe(
    Number(apps.length > 1 || apps.some((app) => !server.host.find(`rollcall.port.${app}.80`))),
  );
  for (const app of apps) {
    expect((await server.succeed(`${app}: deploy`)).stdout, server.transcript).not.toMatch(/gateway|hosts/);
    expect(
      JSON.parse((await server.succeed(`${app}: ps --json`)).stdout).problems,
      server.transcript,
    ).toEqual([]);
  }
}

/** Invariant 11: the apps can be removed one by one, and leave nothing without a warning. */
async function requireRemovable(server: SharedServer, apps: readonly string[]): Promise<void> {
  for (const app of new Set(apps)) {
    server.steady = Object.fromEntries(
      Object.entries(server.steady).filter(([, each]) => !each.includes(app)),
    );
    await server.succeed(`${app}: down`);
  }
  const left = server.parts().filter((name) => !server.transcript.includes(`the network ${name} was kept`));
  expect(left, server.transcript).toEqual([]);
}

function distinct(servers: readonly SharedServer[]): SharedServer[] {
  return [...new Map(servers.map((each) => [fingerprint(each.host), each])).values()];
}

it.each(Object.entries(CHANGES))('recovers from faults while %s', async (_, change) => {
  const { after, routes, gatewayVersion = 1, line, steady, sites } = change;
  const start = await serverAfter(after, routes);
  start.installBalancerImage(gatewayVersion);
  start.steady = steady;
  // histories.test.ts fails the calls that concern only one app.
  const [whole, underLock] = [start.fork(), [] as number[]];
  const onCall = (_: string, index: number) =>
    whole.host.find(lockName(WHOLE_SERVER)) && underLock.push(index);
  await whole.run({ line, onCall });
  expect(underLock).not.toEqual([]);
  const { histories, calls } = await crashesOf(start.fork(), { line });
  for (const index of underLock) {
    if (isRead(calls[index] ?? '') && calls[index] !== 'readFile') continue;
    for (const kind of ['failure', 'lost reply'] as const) {
      const server = start.fork();
      await server.run({ line, fault: { kind, after: index } });
      histories.push(server);
    }
  }
  const states = distinct(histories);
  for (const server of states) {
    server.requireServed(steady);
    await requireRemovable(server.fork(), [line.split(':')[0] ?? '', ...Object.values(sites)]);
    await server.succeed(line);
  }
  for (const server of distinct(states)) await requireSettled(server, sites);
});

/** Runs two commands with each head start, in steps of about four engine calls. */
async function* races(start: SharedServer, lines: readonly [string, string]) {
  for (let leadMs = -1_600; leadMs <= 1_600; leadMs += 200) {
    const server = start.fork();
    const outcomes = await server.together([
      { line: lines[0], delayMs: Math.max(0, -leadMs) },
      { line: lines[1], delayMs: Math.max(0, leadMs) },
    ]);
    yield { server, codes: outcomes.map(({ code }) => code) };
  }
}

it.for<[string, string, string[], Sites, Sites]>([
  ['shop: deploy', 'blog: deploy', [], {}, BOTH],
  ['blog: deploy', 'wiki: deploy', ONE, { [SHOP]: 'shop' }, { ...BOTH, [WIKI]: 'wiki' }],
  ['blog: down', 'wiki: deploy', TWO, { [SHOP]: 'shop' }, { [SHOP]: 'shop', [WIKI]: 'wiki' }],
  ['shop: down', 'blog: deploy', ONE, {}, { [BLOG]: 'blog' }],
  ['shop: down', 'blog: down', TWO, {}, {}],
])('runs `%s` and `%s` at once', async ([one, other, after, steady, sites]) => {
  const start = await serverAfter(after);
  start.steady = steady;
  const ends = [];
  for await (const { server, codes } of races(start, [one, other])) {
    expect(codes, server.transcript).toEqual(['done', 'done']);
    ends.push(server);
  }
  for (const server of distinct(ends)) {
    await requireSettled(server, sites);
    // A gateway leaves the network of a locked app alone, so the first app's may take another `down`.
    await requireRemovable(server, [...Object.values(sites), 'shop']);
  }
});

it('gives a host name to exactly one of two apps that want it at once', async () => {
  const start = await serverAfter(ONE, { blog: [WIKI] });
  start.steady = { [SHOP]: 'shop' };
  for await (const { server, codes } of races(start, ['blog: deploy', 'wiki: deploy'])) {
    expect(codes.toSorted(), server.transcript).toEqual(['HOST_TAKEN', 'done']);
    expect(respondent(server.host, WIKI)).toBe(codes[0] === 'done' ? 'blog' : 'wiki');
  }
});

it('keeps the host names of an app whose containers are all stopped', async () => {
  const server = await serverAfter(TWO, { wiki: [BLOG] });
  for (const { id } of server.host.all) server.host.stop(id);
  expect((await server.run({ line: 'wiki: deploy' })).code, server.transcript).toBe('HOST_TAKEN');
  for (const line of TWO) await server.succeed(line);
  await requireSettled(server, BOTH);
});
