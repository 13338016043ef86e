import { beforeEach, expect, it } from 'vitest';
import { byKey, current, registered } from '../examples.ts';
import { WEB_ALONE } from '../haproxy/backends-and-ports.ts';
import type { CurrentServer } from '../haproxy/state.ts';
import type { RegisteredServer } from '../server.ts';
import { TrafficEvents } from './traffic-events.ts';

let traffic: TrafficEvents;
beforeEach(() => {
  traffic = new TrafficEvents();
});

const nothing = { fingerprint: undefined, configured: WEB_ALONE, routeMap: undefined, oldWorkers: [] };
const read = (server: RegisteredServer, now: Partial<CurrentServer>, worker = 1) =>
  traffic
    .read([server], { worker, ...nothing, servers: byKey([current(server.name, now)]) })
    .map(({ what }) => what);
const s1 = registered('s1');
const s1InMaint = registered('s1', { mode: 'maint' });

it('a first request is reported once', () => {
  traffic.expectFirstRequest('s1', 0);
  expect(read(s1, {})).toEqual([]);
  expect(read(s1, { requests: 1 })).toEqual(['first-request']);
  expect(read(s1, { requests: 2 })).toEqual([]);
});

it('earlier requests do not count', () => {
  read(s1, { requests: 5 });
  traffic.expectFirstRequest('s1', 0);
  expect(read(s1, { requests: 5 })).toEqual([]);
  expect(read(s1, { requests: 6 })).toEqual(['first-request']);
});

it('another process of HAProxy counts from zero', () => {
  read(s1, { requests: 5 });
  traffic.expectFirstRequest('s1', 0);
  expect(read(s1, {}, 2)).toEqual([]);
  expect(read(s1, { requests: 1 }, 2)).toEqual(['first-request']);
});

it('a first request is expected for a while', () => {
  expect(traffic.expectingForMs(0)).toBeUndefined();
  traffic.expectFirstRequest('s1', 0);
  expect(traffic.expectingForMs(2_999)).toBe(2_999);
  expect(traffic.expectingForMs(3_000)).toBeUndefined();
  traffic.expectFirstRequest('s2', 2_000);
  expect(traffic.expectingForMs(2_500)).toBe(500);
});

it('a drained node is reported once, and again after it was back in rotation', () => {
  read(s1, { inFlight: 1 });
  expect(read(s1InMaint, { mode: 'maint', inFlight: 1 })).toEqual([]);
  expect(read(s1InMaint, { mode: 'maint' })).toEqual(['drained']);
  expect(read(s1InMaint, { mode: 'maint' })).toEqual([]);
  read(s1, {});
  read(s1InMaint, { mode: 'maint' });
  expect(read(s1InMaint, { mode: 'maint' })).toEqual(['drained']);
});

it('requests in flight from before a node left the rotation do not count', () => {
  read(s1, {});
  expect(read(s1InMaint, { mode: 'maint' })).toEqual([]);
});
