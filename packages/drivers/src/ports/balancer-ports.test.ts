import type { Published } from '@rollcall/deploy';
import { foundBalancer } from '@rollcall/deploy/testing';
import { describe, expect, it } from 'vitest';
import {
  choosePorts,
  DEFAULT_PORTS,
  firstBalancerPorts,
  type PortUser,
  requireDnsPort,
} from './balancer-ports.ts';

const first: Published = { bind: '127.0.0.1', http: 8080, stats: 1936 };

function taken(...ports: number[]): PortUser {
  return async (_bind, port) => (ports.includes(port) ? 'the container other' : undefined);
}

describe('the ports of balancers', () => {
  it('are the given ones for the first, and the next free ones for the others', async () => {
    const places = await choosePorts(3, first, [], taken(8081, 1938));
    expect(places.map(({ http, stats }) => [http, stats])).toEqual([
      [8080, 1936],
      [8082, 1937],
      [8083, 1939],
    ]);
  });

  it('stay where they are', async () => {
    const had = { bind: '127.0.0.1', http: 9000, stats: 9001 };
    expect(await choosePorts(2, first, [foundBalancer('ha2', had)], taken())).toEqual([first, had]);
  });

  it.each([
    ['the first balancer takes them', { bind: '127.0.0.1', http: 8080, stats: 9001 }],
    ['the address changes', { bind: '0.0.0.0', http: 9000, stats: 9001 }],
    ['they were taken while the balancer was stopped', { bind: '127.0.0.1', http: 7000, stats: 9001 }],
  ])('move when %s', async (_why, had) => {
    const places = await choosePorts(2, first, [foundBalancer('ha2', had)], taken(7000));
    expect(places[1]).toEqual({ bind: '127.0.0.1', http: 8081, stats: 1937 });
  });

  it('are looked for at the address of the stats page, and at that of the others', async () => {
    const apart = { ...first, bind: '0.0.0.0', statsBind: '127.0.0.1' };
    const asked: string[] = [];
    const places = await choosePorts(2, apart, [], async (bind, port) => {
      asked.push(`${bind}:${port}`);
      return undefined;
    });
    expect(places[1]).toEqual({ ...apart, http: 8081, stats: 1937 });
    expect(asked).toEqual(['0.0.0.0:8080', '127.0.0.1:1936', '0.0.0.0:8081', '127.0.0.1:1937']);
  });

  const withRoutes = { ...first, tcp: { 5432: 5432, 6000: 6000 } };

  it('of routes are the same on the machine for the first, and the next free ones for the others', async () => {
    const places = await choosePorts(2, withRoutes, [], taken(5433));
    expect(places[0]).toEqual(withRoutes);
    expect(places[1]).toEqual({
      bind: '127.0.0.1',
      http: 8081,
      stats: 1937,
      tcp: { 5432: 5434, 6000: 6001 },
    });
  });

  it('stay where they are when a route is added', async () => {
    const had = { bind: '127.0.0.1', http: 9000, stats: 9001, tcp: { 6000: 7000 } };
    const places = await choosePorts(2, withRoutes, [foundBalancer('ha2', had)], taken());
    expect(places[1]).toEqual({ ...had, tcp: { 5432: 5433, 6000: 7000 } });
  });

  it('of routes are rejected when they are taken, or the same as for the web', async () => {
    await expect(choosePorts(1, withRoutes, [], taken(6000))).rejects.toMatchObject({
      code: 'PORT_TAKEN',
      message: 'port 6000 on 127.0.0.1 is in use by the container other',
    });
    await expect(choosePorts(1, { ...first, tcp: { 8080: 8080 } }, [], taken())).rejects.toMatchObject({
      code: 'USAGE',
      message: '--http and --publish are both 8080; choose different ports',
    });
  });

  it('are rejected when a given one is taken', async () => {
    await expect(choosePorts(1, first, [], taken(1936))).rejects.toMatchObject({
      code: 'PORT_TAKEN',
      message: 'port 1936 on 127.0.0.1 is in use by the container other',
      advice: ['Choose another port with --stats PORT.'],
    });
  });

  it('include that for DNS only where it is free', async () => {
    await requireDnsPort('0.0.0.0', taken(80));
    await expect(requireDnsPort('0.0.0.0', taken(53))).rejects.toMatchObject({
      code: 'PORT_TAKEN',
      message: 'DNS port 53 on 0.0.0.0 is in use by the container other',
    });
  });

  it('must differ', async () => {
    await expect(choosePorts(1, { ...first, stats: 8080 }, [], taken())).rejects.toMatchObject({
      code: 'USAGE',
    });
  });
});

describe('the ports of the first balancer', () => {
  const nothing = {
    bind: undefined,
    'stats-bind': undefined,
    http: undefined,
    stats: undefined,
    publish: undefined,
    https: undefined,
    'https-port': undefined,
  };

  it('have defaults at first, with the ports of the routes', () => {
    expect(firstBalancerPorts(nothing, [], [])).toEqual(DEFAULT_PORTS);
    expect(firstBalancerPorts(nothing, ['tcp:5432'], [])).toEqual({ ...DEFAULT_PORTS, tcp: { 5432: 5432 } });
  });

  it('stay as they are without options: a new route does not recreate the balancer', () => {
    const before = { bind: '0.0.0.0', http: 9000, stats: 9001, tcp: { 5432: 5432 } };
    expect(firstBalancerPorts(nothing, ['tcp:6000'], [foundBalancer('ha', before)])).toEqual(before);
  });

  it('get another port by --publish', () => {
    const before = { ...DEFAULT_PORTS, tcp: { 5432: 5432 } };
    expect(
      firstBalancerPorts(
        { ...nothing, http: 80, publish: [6000] },
        ['tcp:6000'],
        [foundBalancer('ha', before)],
      ),
    ).toEqual({
      ...before,
      http: 80,
      tcp: { 5432: 5432, 6000: 6000 },
    });
  });

  it('have an address of their own for the stats page, which does not follow the others', () => {
    const everywhere = { ...nothing, bind: '0.0.0.0' };
    const closed = { ...DEFAULT_PORTS, bind: '0.0.0.0', statsBind: '127.0.0.1' };
    expect(firstBalancerPorts(everywhere, [], [])).toEqual(closed);
    expect(firstBalancerPorts(everywhere, [], [foundBalancer('ha', DEFAULT_PORTS)])).toEqual(closed);
    expect(
      firstBalancerPorts(everywhere, [], [foundBalancer('ha', { ...DEFAULT_PORTS, statsBind: '10.0.0.1' })])
        .statsBind,
    ).toBe('10.0.0.1');
    expect(
      firstBalancerPorts({ ...nothing, 'stats-bind': '::' }, [], [foundBalancer('ha', DEFAULT_PORTS)]),
    ).toEqual({
      ...DEFAULT_PORTS,
      statsBind: '::',
    });
  });

  describe('with HTTPS', () => {
    const https = { ...nothing, https: true };
    const open = { bind: '0.0.0.0', http: 80, https: 443, stats: 1936, statsBind: '127.0.0.1' };

    it('are 80 and 443, for everyone where a host is public', () => {
      expect(firstBalancerPorts(https, ['shop.example.com'], [])).toEqual(open);
      expect(firstBalancerPorts(https, ['/api'], [], ['/api', 'shop.example.com'])).toEqual(open);
      expect(firstBalancerPorts(https, ['localhost'], [])).toEqual({
        bind: '127.0.0.1',
        http: 80,
        https: 443,
        stats: 1936,
      });
    });
    it.each(['/', '/api', 'tcp:5432', '10.0.0.1'])(
      'stay on loopback for the route %s, which has no host',
      (route) => {
        expect(firstBalancerPorts(https, [route], []).bind).toBe('127.0.0.1');
      },
    );
    it('are the given ones, and stay', () => {
      const given = { ...https, bind: '10.0.0.1', http: 8000, 'https-port': 8443 };
      const chosen = { bind: '10.0.0.1', http: 8000, https: 8443, stats: 1936, statsBind: '127.0.0.1' };
      expect(firstBalancerPorts(given, ['shop.example.com'], [])).toEqual(chosen);
      expect(firstBalancerPorts(nothing, [], [foundBalancer('ha', chosen)])).toEqual(chosen);
      expect(firstBalancerPorts(https, ['a.org'], [foundBalancer('ha', chosen)])).toEqual(chosen);
    });
    it('change when it is switched on later, and it can be switched off', () => {
      const before = foundBalancer('ha', DEFAULT_PORTS);
      expect(firstBalancerPorts(https, [], [before], ['shop.example.com'])).toEqual(open);
      const { https: _, ...without } = open;
      expect(firstBalancerPorts({ ...nothing, https: false }, [], [foundBalancer('ha', open)])).toEqual(
        without,
      );
    });
  });
});
