import type { Engine } from '@rollcall/deploy';
import { engineContainer, foundBalancer, foundContainer } from '@rollcall/deploy/testing';
import { describe, expect, it } from 'vitest';
import type { ServiceDefinition } from './definition.ts';
import { chooseServices, withSharedBalancers } from './services.ts';

const origin = (service: string) => ({ project: 'shop', service, directory: '/srv/shop', definition: '1' });
const balancer = { ...foundBalancer('lb'), compose: origin('lb') };
const web = foundContainer('web', { compose: origin('web') });
const stopped = foundContainer('old', { compose: origin('old'), state: 'exited' });

const choose = (wanted: string[], web_: ServiceDefinition = {}, containers = [balancer, web, stopped]) =>
  chooseServices(
    wanted,
    { name: 'shop', services: { lb: {}, web: web_, old: {}, db: {} } },
    { name: 'shop', containers },
  );

it('takes the services that have an app, or those that were asked for', () => {
  expect(choose([])).toEqual(['web']);
  expect(choose(['lb', 'web', 'lb'])).toEqual(['lb', 'web']);
});

it.each([
  [{ container_name: 'web' }, 'it has the fixed `container_name` web'],
  [{ hostname: 'web1' }, 'it has the fixed node name web1'],
  [{ environment: { ROLLCALL_NODE: 'web1' } }, 'it has the fixed node name web1'],
  [{ ports: [{}, { published: '8080' }] }, 'it publishes the port 8080'],
  [{ network_mode: 'host' }, 'it has `network_mode: host`'],
  [{ networks: { default: { ipv4_address: '10.1.1.7' } } }, 'it has the fixed address 10.1.1.7'],
])('rejects a service that cannot run twice: %j', (definition, reason) => {
  expect(() => choose([], definition)).toThrow(reason);
});

it('takes a service with free ports, and one whose name is not fixed', () => {
  const ports = [{ published: '' }, { published: '0' }, { published: '8000-8010' }, { published: null }];
  const networks = { default: null, front: {} };
  expect(choose([], { ports, networks, hostname: '', environment: { ROLLCALL_NODE: null } })).toEqual([
    'web',
  ]);
});

describe('what does not run', () => {
  it.each(['old', 'db'])('is rejected: %s', (service) => {
    expect(() => choose([service])).toThrow(`the service "${service}" has no running node`);
  });

  it('is rejected: all nodes', () => {
    expect(() => choose([], {}, [stopped])).toThrow('the project "shop" has no running nodes');
  });

  it('is rejected: the balancer', () => {
    expect(() => choose([], {}, [web])).toThrow('the project "shop" has no running balancer');
  });
});

it('knows the balancers of a cluster whose network the project uses', () => {
  const labels = (node: string, role: string) => {
    const cluster = { 'rollcall.cluster': 'blue', 'rollcall.spec': '' };
    return { ...cluster, 'rollcall.node': node, 'rollcall.role': role };
  };
  const all = [
    engineContainer('blue-ha', { labels: labels('ha', 'balancer'), networks: ['blue'] }),
    engineContainer('blue-s1', { labels: labels('s1', 'backend'), networks: ['blue'] }),
    engineContainer('shop-web-1', {
      labels: {
        'com.docker.compose.oneoff': 'False',
        'com.docker.compose.project': 'shop',
        'com.docker.compose.service': 'web',
      },
      networks: ['shop_default', 'blue'],
    }),
  ];
  const project = (name: string) => ({ name, engine: {} as Engine, containers: [web], all });
  expect(withSharedBalancers(project('shop')).containers.map(({ node }) => node)).toEqual(['web', 'ha']);
  expect(withSharedBalancers(project('other')).containers).toEqual([web]);
});
