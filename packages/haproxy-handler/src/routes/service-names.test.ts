import { expect, it } from 'vitest';
import { nameEntries } from './service-names.ts';

it("maps any host to a port's only service, except on port 80", () => {
  const services = [
    { backend: 'web', port: 80, routes: [] },
    { backend: 'api', port: 3000, routes: [] },
  ];
  expect(Object.fromEntries(nameEntries(services))).toEqual({
    'NAME:web:80': 'web',
    'NAME:api:80': 'api',
    'NAME:api:3000': 'api',
    'NAME:*:3000': 'api',
  });
});
