import type { View } from '@rollcall/membership';
import { expect, it } from 'vitest';
import { NodeResponseCounter } from './node-responses.ts';

const viewOf = (instances: Record<string, string>): View => ({
  members: Object.entries(instances).map(([name, boot]) => ({
    name,
    address: '10.0.0.2',
    status: 'alive',
    tags: { role: 'backend', boot },
  })),
});

function respond(counter: NodeResponseCounter, node: string, status: number, path = '/'): void {
  counter.add({ client: '10.0.0.1', backend: 'web', node, method: 'GET', path, status, bytes: 0, ms: 1 });
}

it('counts all responses of a node, and the last 100 separately', () => {
  const counter = new NodeResponseCounter();
  for (const path of ['/a', '/b', '/a']) respond(counter, 's1', 500, path);
  for (let sent = 0; sent < 99; sent += 1) respond(counter, 's1', 404);
  respond(counter, 's1', -1);
  respond(counter, '', 503);
  expect(counter.list()).toEqual([
    {
      node: 's1',
      total: { responses: 102, errors: 3 },
      recent: { responses: 100, errors: 1 },
      failing: ['GET /a: 500', 'GET /b: 500'],
    },
  ]);
});

it('forgets a node that is gone, and one whose name a new instance has taken', () => {
  const counter = new NodeResponseCounter();
  counter.follow(viewOf({ s1: 'a', s2: 'a', s3: 'a' }));
  for (const node of ['s1', 's2', 's3']) respond(counter, node, 500);
  counter.follow(viewOf({ s1: 'a', s2: 'b' }));
  expect(counter.list().map(({ node }) => node)).toEqual(['s1']);
});
