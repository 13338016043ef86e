import { describe, expect, it } from 'vitest';
import type { ReadStatus, Server } from '../../state/node-status.ts';
import { notReady } from './not-ready.ts';

const s1: Server = {
  node: 's1',
  service: 'web',
  boot: 'b1',
  state: 'ready',
  up: true,
  inFlight: 0,
  suspect: false,
};
const none = { services: [{ service: 'web', routes: [] }] };
const granted = { services: [{ service: 'web', routes: ['/'] }], refusedClaims: [] };
const conflict = { service: 'web', route: '/', reason: 'is held by shop', heldBy: 'shop' };

function status(node: string, more: Partial<ReadStatus> = {}): ReadStatus {
  return { node, boot: 'b1', role: 'backend', phase: 'running', members: [], roleStatus: null, ...more };
}

function balancer(
  node: string,
  servers: readonly Server[],
  refused: { name: string; reason: string }[] = [],
  routes: object = granted,
) {
  return status(node, { role: 'balancer', roleStatus: { servers, refused, ...routes, stories: {} } });
}

/** Why s1 is not ready; undefined when it is. */
function why(own: ReadStatus | undefined, ...balancers: ReadStatus[]): string | undefined {
  const nodes = [{ node: 's1', service: 'web' }];
  const seen = new Map(balancers.map((each) => [each.node, each]));
  return notReady(nodes, seen, new Map([['s1', own]]))[0]?.why;
}

it('a node that takes no requests is ready when it says so, whatever balancers there are', () => {
  const worker = (state: string) => status('s1', { role: 'app', roleStatus: { service: 'web', state } });
  expect(why(worker('ready'))).toBeUndefined();
  expect(why(worker('ready'), balancer('ha', []))).toBeUndefined();
  expect(why(worker('starting'))).toBe('its app is starting');
  expect(why({ ...worker('starting'), problem: 'app does not stay up' })).toBe('app does not stay up');
});

describe('a web node', () => {
  it('is ready when every balancer sends it requests', () => {
    expect(why(status('s1'), balancer('ha', [s1]), balancer('ha2', [s1]))).toBeUndefined();
  });

  it.each<[string, ReadStatus | undefined, ReadStatus[], string]>([
    ['it is starting', undefined, [balancer('ha', [s1])], 'it has not reported its status yet'],
    ['there is no balancer', status('s1'), [], 'no balancer is running'],
    [
      'a balancer does not know it',
      status('s1'),
      [balancer('ha', [s1]), balancer('ha2', [])],
      'at ha2: not discovered yet',
    ],
    [
      'a balancer is starting',
      status('s1'),
      [status('ha', { role: 'balancer' })],
      'at ha: that balancer is starting',
    ],
    [
      'its app is not ready',
      status('s1', { problem: 'the app is not ready: 404' }),
      [balancer('ha', [])],
      'at ha: the app is not ready: 404',
    ],
    [
      'it is rejected',
      status('s1'),
      [balancer('ha', [], [{ name: 's1', reason: 'no port' }])],
      'at ha: rejected: no port',
    ],
    [
      'a balancer knows only an earlier instance',
      status('s1', { boot: 'b2' }),
      [balancer('ha', [s1])],
      'at ha: not discovered yet',
    ],
    [
      'HAProxy does not reach it',
      status('s1'),
      [balancer('ha', [{ ...s1, up: false }])],
      "at ha: HAProxy's health check cannot reach it",
    ],
    [
      'the balancer has a problem',
      status('s1'),
      [{ ...balancer('ha', []), problem: 'HAProxy does not answer' }],
      'at ha: HAProxy does not answer',
    ],
    [
      'it is out of rotation',
      status('s1'),
      [balancer('ha', [{ ...s1, state: 'maint' }])],
      'at ha: it is out of rotation',
    ],
    [
      'its service has no route there',
      status('s1'),
      [balancer('ha', [s1]), balancer('ha2', [s1], [], { ...none, refusedClaims: [] })],
      'at ha2: web has no route yet',
    ],
    [
      'other services have all of its routes',
      status('s1'),
      [balancer('ha', [s1], [], { ...none, refusedClaims: [conflict] })],
      'at ha: the route / is held by shop',
    ],
    ['it is drained', status('s1', { phase: 'drained' }), [balancer('ha', [s1])], 'it is drained'],
  ])('is not while %s', (_what, own, balancers, expected) => {
    expect(why(own, ...balancers)).toBe(expected);
  });
});

describe('a node is rejected', () => {
  const isRejected = (...balancers: ReadStatus[]) => {
    const own = new Map([['s1', status('s1')]]);
    const seen = new Map(balancers.map((each) => [each.node, each]));
    return notReady([{ node: 's1', service: 'web' }], seen, own)[0]?.isRejected;
  };

  it('when a balancer gives all of its routes to other services', () => {
    const rejecting = balancer('ha2', [s1], [], { ...none, refusedClaims: [conflict] });
    expect(isRejected(balancer('ha', [s1]), rejecting)).toBe(true);
  });

  it('but ready with some of them', () => {
    expect(isRejected(balancer('ha', [s1], [], { ...granted, refusedClaims: [conflict] }))).toBeUndefined();
  });

  it('but not while it is only unknown', () => {
    expect(isRejected(balancer('ha', []))).toBe(false);
  });
});

it.each<[string, ReadStatus | undefined, string | undefined]>([
  ['follows the cluster', balancer('ha', []), undefined],
  ['has no status yet', undefined, 'it is starting'],
  ['has a problem', status('ha', { phase: 'starting', problem: 'no agent' }), 'no agent'],
])('a balancer that %s', (_what, own, expected) => {
  const missing = notReady([{ node: 'ha', service: undefined }], new Map(), new Map([['ha', own]]));
  expect(missing[0]?.why).toBe(expected);
});
