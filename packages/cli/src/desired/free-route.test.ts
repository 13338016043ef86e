import type { Engine, FoundContainer, Workload } from '@rollcall/deploy';
import { foundBalancer, foundContainer } from '@rollcall/deploy/testing';
import { describe, expect, it } from 'vitest';
import { requireFreeRoute } from './free-route.ts';

const desired = (service: string, routes?: readonly string[]): Workload => ({
  service,
  count: 1,
  prefix: 's',
  imageId: 'i',
  role: 'backend',
  dependsOn: [],
  spec: { image: 'my-app', env: {}, service, ...(routes && { routes }) },
});

/** With one balancer, where a service has these routes. */
function engine(service: string, routes: readonly string[], variables: Record<string, string> = {}): Engine {
  const nothing = { servers: [], refused: [], refusedClaims: [], stories: {} };
  const roleStatus = { ...nothing, services: [{ service, routes }] };
  const status = { node: 'ha', boot: 'b', role: 'balancer', phase: 'running', members: [], roleStatus };
  const partial: Partial<Engine> = {
    openExec: async () => undefined,
    exec: async () => ({ exitCode: 0, stdout: JSON.stringify(status), stderr: '' }),
    imageVariables: async () => variables,
  };
  return partial as Engine;
}

const containers = [foundBalancer('ha'), foundContainer('s1')];
const check = (service: Workload, at: Engine, all = containers) =>
  requireFreeRoute([service], { containers: all, engine: at });

it('rejects a new service without a route when another one gets all requests', async () => {
  await expect(check(desired('shop'), engine('web', ['/']))).rejects.toMatchObject({
    code: 'ROUTE_REFUSED',
    message: 'shop needs a route, because all requests already go to web',
  });
  const image = engine('web', ['/'], { ROLLCALL_ROUTE: '/' });
  await expect(check(desired('shop'), image)).rejects.toThrow();
});

describe('accepts a service', () => {
  it.each<[string, Workload, Engine, FoundContainer[]?]>([
    ['with a route', desired('shop', ['/shop']), engine('web', ['/'])],
    ['with that route on purpose', desired('shop', ['/']), engine('web', ['/'])],
    ['with a route of the image', desired('shop'), engine('web', ['/'], { ROLLCALL_ROUTE: '/shop' })],
    ['when no service has that route', desired('shop'), engine('web', ['www.example.com'])],
    ['that has the route itself', desired('shop'), engine('shop', ['/'])],
    ['that takes no requests', desired('jobs'), engine('web', ['/'], { ROLLCALL_PORT: 'none' })],
    ['that exists', desired('web'), engine('shop', ['/'])],
    ['without nodes', { ...desired('shop'), count: 0 }, engine('web', ['/'])],
    ['while no balancer runs', desired('shop'), engine('web', ['/']), [foundContainer('s1')]],
  ])('%s', async (_, service, at, all = containers) => {
    await expect(check(service, at, all)).resolves.toBeUndefined();
  });
});
