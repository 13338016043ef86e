import type { FoundContainer, Spec } from '@rollcall/deploy';
import { foundContainer } from '@rollcall/deploy/testing';
import { describe, expect, it } from 'vitest';
import { affectedServices, desiredNodes } from './nodes.ts';

function node(name: string, service: string, spec: Partial<Spec> = {}): FoundContainer {
  return foundContainer(name, { service, spec: { image: 'app:1', env: {}, service, ...spec } });
}

const both = [node('s1', 'web'), node('shop1', 'shop', { routes: ['/shop'], env: { A: '1' } })];

describe('up changes', () => {
  it.each([
    ['the service that is named', 'shop', { nodes: 3 }, ['shop']],
    ['web when an option for nodes is given', undefined, { nodes: 3 }, ['web']],
    ['all services without such an option', undefined, { nodes: undefined }, ['shop', 'web']],
  ])('%s', (_what, named, options, services) => {
    expect(affectedServices(named, options, both)).toEqual(services);
  });

  it('web in a new cluster', () => {
    expect(affectedServices(undefined, {}, [])).toEqual(['web']);
  });

  it('no service that has only sidecars', () => {
    const added = node('own', 'own', { app: { name: 'own', connected: true } });
    expect(affectedServices(undefined, {}, [...both, added])).toEqual(['shop', 'web']);
  });
});

describe('the nodes of a service', () => {
  it('are two of the demo app at first', () => {
    expect(desiredNodes('api', {}, both)).toEqual({
      service: 'api',
      count: 2,
      prefix: 'api',
      spec: { image: 'rollcall/webapp', env: {}, service: 'api' },
    });
  });

  it('stay as they are without options', () => {
    expect(desiredNodes('shop', {}, both)).toEqual({
      service: 'shop',
      count: 1,
      prefix: 'shop',
      spec: { image: 'app:1', env: { A: '1' }, service: 'shop', routes: ['/shop'] },
    });
  });

  it('are as many as before an interrupted update', () => {
    const nodes = [node('s1', 'web'), node('s2', 'web'), { ...node('s3', 'web'), slot: 'id-s1' }];
    expect(desiredNodes('web', {}, nodes).count).toBe(2);
    expect(desiredNodes('web', {}, nodes.slice(1)).count).toBe(2);
  });

  it('get variables on top of those from before an interrupted update, and without any go on with it', () => {
    const old = node('s1', 'web', { env: { A: '1' } });
    const interrupted = { ...node('s3', 'web', { env: { A: '1', B: '2' } }), slot: 'id-s1' };
    const nodes = [old, { ...interrupted, createdAt: new Date(1) }];
    expect(desiredNodes('web', {}, nodes).spec.env).toEqual({ A: '1', B: '2' });
    expect(desiredNodes('web', { env: { B: '2' } }, nodes).spec.env).toEqual({ A: '1', B: '2' });
    expect(desiredNodes('web', { env: { A: '1' } }, nodes).spec.env).toEqual({ A: '1' });
  });

  it('that take no requests have no routes', () => {
    const worker = { env: { ROLLCALL_PORT: 'none' } };
    expect(desiredNodes('shop', worker, both).spec).not.toHaveProperty('routes');
    expect(() => desiredNodes('shop', { ...worker, routes: ['/shop'] }, both)).toThrow(
      'cannot have a --route',
    );
  });

  it('run as before, but for what an option says', () => {
    const run = { volumes: { '/data': 'data:/data' }, memory: 1e9 };
    expect(desiredNodes('web', { run: { memory: 2e9 } }, [node('s1', 'web', run)]).spec).toMatchObject({
      volumes: run.volumes,
      memory: 2e9,
    });
    expect(affectedServices(undefined, { run: { memory: 2e9 } }, both)).toEqual(['web']);
  });

  it('are none after scaling to none', () => {
    const placeholder: FoundContainer = { ...node('s1', 'web'), isPlaceholder: true, state: 'created' };
    expect(desiredNodes('web', {}, [placeholder]).count).toBe(0);
    expect(desiredNodes('web', {}, [{ ...placeholder, state: 'exited' }]).count).toBe(1);
  });

  it('keep their routes when variables change, and the other way round', () => {
    expect(desiredNodes('shop', { env: { B: '2' } }, both).spec).toMatchObject({
      env: { A: '1', B: '2' },
      routes: ['/shop'],
    });
    expect(desiredNodes('shop', { unset: ['A'] }, both).spec.env).toEqual({});
    expect(desiredNodes('shop', { routes: ['/'] }, both).spec).toMatchObject({
      env: { A: '1' },
      routes: ['/'],
    });
  });
});
