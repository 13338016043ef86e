import { BlockList } from 'node:net';
import { containerEndpoints } from '@rollcall/deploy';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { compileApp } from './compile.ts';
import { withDynamicRange } from './dynamic-range.ts';

const on = (...keys: string[]) => ({ networks: Object.fromEntries(keys.map((key) => [key, null])) });

function compile(web: object, db: object, networks: object = {}) {
  const services = { web: { image: 'a', 'x-rollcall': {}, ...web }, db: { image: 'b', ...db } };
  const { app, problems } = compileApp({ name: 'shop', services, networks });
  const joined = app?.services.map(({ role, spec }) =>
    containerEndpoints({ role, node: 'n', spec: { ...spec, image: '' } }, 'shop')
      .map(({ network }) => network)
      .join(' '),
  );
  return { joined, db: app?.services[1], problems: problems.map(({ reason }) => reason).join() };
}

it.each<[object, object, object, string[]]>([
  [on('front'), on('back'), { front: {}, back: {} }, ['shop shop_front', 'shop_back']],
  [on('front'), on('default'), { front: {}, default: {} }, ['shop shop_front', 'shop_default']],
  [on('default', 'back'), on('default'), { back: {}, default: {} }, ['shop shop_back', 'shop']],
  [on('default'), on('default'), { default: { internal: true } }, ['shop shop_default', 'shop_default']],
  [on('a'), on('a'), { a: { name: 'shop' } }, ['shop', 'shop']],
  [on('b'), on('a'), { a: { name: 'shop' }, b: { name: 'edge' } }, ['shop edge', 'shop_a']],
  [{}, { network_mode: 'bridge' }, {}, ['shop', '']],
  [{ network_mode: 'bridge', links: ['db'] }, { network_mode: 'bridge' }, {}, ['shop', 'shop']],
])('nodes with %j and a database with %j join their networks', (web, db, networks, expected) => {
  expect(compile(web, db, networks).joined).toEqual(expected);
});

it('a file without custom networks keeps the specs of earlier versions', () => {
  const networks = {
    default: { name: 'shop_default', driver: 'bridge' },
    edge: { name: 'edge', external: true },
  };
  const { db } = compile(
    on('edge'),
    { networks: { edge: { aliases: ['pg'] } }, links: ['web'], tty: false },
    networks,
  );
  expect([db?.spec.networks, db?.spec.extras]).toEqual([['edge'], { aliases: ['pg'] }]);
});

it('a container cannot share the network of nodes, but can share their named volumes', () => {
  expect(compile({ container_name: 'w' }, { network_mode: 'container:w' }).problems).toContain(
    'cannot refer to web',
  );
  const { db } = compile(
    { volumes: [{ type: 'volume', source: 'files', target: '/f' }] },
    { volumes_from: ['web:ro'] },
  );
  expect(db?.spec.volumes).toEqual({ '/f': 'files:/f:ro' });
});

it('GPUs and named devices become requests', () => {
  const { db } = compile({}, { gpus: [{ count: -1 }], devices: ['nvidia.com/gpu=0'] });
  expect(db?.spec.extras?.hostConfig).toEqual({
    DeviceRequests: [
      { Driver: 'cdi', Count: 0, DeviceIDs: ['nvidia.com/gpu=0'] },
      { Count: -1, Capabilities: [['gpu']] },
    ],
  });
});

it('the dynamic range lies in the subnet, and has no static address', () => {
  fc.assert(
    fc.property(fc.array(fc.integer({ min: 2, max: 254 }), { minLength: 1, maxLength: 15 }), (hosts) => {
      const addresses = hosts.map((host) => `192.168.7.${host}`);
      const { range = '', gateway } = withDynamicRange({ subnet: '192.168.7.0/24' }, addresses);
      expect([range, gateway]).toEqual([expect.stringMatching(/^192.168.7.\d+\/2[5-8]$/), '192.168.7.1']);
      const [start = '', prefix] = range.split('/');
      const dynamic = new BlockList();
      dynamic.addSubnet(start, Number(prefix));
      expect(addresses.filter((each) => dynamic.check(each))).toEqual([]);
    }),
  );
});
