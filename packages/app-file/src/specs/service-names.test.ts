import { differences, type Spec } from '@rollcall/deploy';
import { expect, it } from 'vitest';
import { withServiceNames } from './service-names.ts';

const web: Spec = { image: 'app', service: 'web', routes: ['/'], env: { ROLLCALL_PORT: '3000' } };
const api: Spec = { image: 'app', service: 'api', env: { ROLLCALL_PORT: '3000' } };
const jobs: Spec = { image: 'app', service: 'jobs', env: { ROLLCALL_PORT: 'none' } };
const others = {
  plain: [{ image: 'postgres', service: 'db', env: {} }],
  balancers: [{ image: 'rollcall/haproxy', env: {} }],
};

it('makes a service without a route internal, and gives a worker neither a route nor a name', () => {
  const { services, plain } = withServiceNames({ ...others, services: [web, api, jobs] });
  expect(services.map(({ routes }) => routes)).toEqual([['/'], ['@internal'], undefined]);
  expect(services[2]?.serviceNames).toEqual(['api', 'web']);
  expect(plain[0]?.initialServiceNames).toEqual(['api', 'web']);
});

it('replaces only nodes when a service is added', () => {
  const before = withServiceNames({ ...others, services: [web] });
  const after = withServiceNames({ ...others, services: [web, api] });
  const changes = (kind: keyof typeof before) =>
    before[kind].flatMap((spec, index) =>
      differences({ spec, imageId: '' }, { spec: after[kind][index] ?? spec, imageId: '' }),
    );
  expect(changes('services')).toEqual(['the services that it can call by name']);
  expect([...changes('plain'), ...changes('balancers')]).toEqual([]);
});
