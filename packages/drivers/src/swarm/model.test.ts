import { expect, it } from 'vitest';
import { whyPinned } from './model.ts';

it.for([
  [{}, [], undefined],
  [{ tmpfs: { '/cache': 'size=64m,mode=700', '/tmp': '' } }, ['/cache'], undefined],
  [{ volumes: { '/data': 'data:/data:ro' } }, [], 'it has a volume at /data'],
  [{}, ['/var/lib/app'], 'it has a volume at /var/lib/app'],
  [{ extras: { updateOrder: 'stop-first' } }, [], 'its nodes must not overlap (stop-first)'],
  [{ networks: ['shared'] }, [], 'it uses the network shared'],
  [{ extras: { privileged: true } }, [], 'Swarm does not support privileged'],
  [{ tmpfs: { '/tmp': 'size=1m,exec' } }, [], 'Swarm does not support the tmpfs option exec'],
] as const)(
  'a service with %j and the image volumes %j is pinned because: %s',
  ([settings, volumes, expected]) => {
    expect(whyPinned({ image: 'shop', env: {}, ...settings }, volumes)).toBe(expected);
  },
);
