import type { Docker } from '@rollcall/docker';
import { expect, it, vi } from 'vitest';
import { SwarmApi } from './api.ts';

it.each([
  ['a worker', '10.0.0.2', undefined, '10.0.0.2'],
  ['a newly elected leader', '0.0.0.0', { Addr: '10.0.0.3:2377' }, '10.0.0.3'],
  ['a manager with IPv6', '::', { Addr: '[fd00::3]:2377' }, 'fd00::3'],
])('reads the address of %s', async (_what, Addr, ManagerStatus, address) => {
  const api = new SwarmApi({} as Docker, 'ssh://one', 'shop');
  vi.spyOn(api, 'call').mockResolvedValue([
    { ID: 'a', Spec: {}, Status: { State: 'ready', Addr }, ManagerStatus },
  ]);
  expect(await api.hosts()).toMatchObject([{ address }]);
});
