import { expect, it } from 'vitest';
import { portRisks } from './ports.ts';

const db = (address: string) => ({
  image: 'db',
  env: {},
  service: 'db',
  extras: { ports: [{ target: '5432/tcp', hostPort: '5432', address }] },
});
const balancer = (more = {}) => ({
  image: 'ha',
  env: {},
  published: { bind: 'all', http: 80, stats: 1936, statsBind: '127.0.0.1', ...more },
});
const DB = 'the port 5432:5432/tcp of db becomes public on all addresses';

it.each([
  ['the routes of a new cluster', [], [balancer({ https: 443 })], []],
  ['a loopback port', [], [db('127.0.0.1')], []],
  ['a port that gets fewer addresses', [db('')], [db('10.0.0.1')], []],
  ['IPv6 for a public route', [balancer({ bind: '0.0.0.0' })], [balancer()], []],
  ['a database in a new cluster', [], [db('')], [DB]],
  ['a port that was private', [db('10.0.0.1')], [db('')], [DB]],
  ['IPv6 for a database', [db('0.0.0.0')], [db('')], [DB]],
  ['a new TCP route', [balancer()], [balancer({ tcp: { 6379: 6379 } })], ["the balancer's port 6379"]],
  ['a public dashboard', [], [balancer({ statsBind: '0.0.0.0' })], ["the dashboard's port 1936"]],
])('%s', (_, before, after, texts) => {
  expect(portRisks(before, after)).toMatchObject(
    texts.map((text) => ({ text: expect.stringContaining(text) })),
  );
});
