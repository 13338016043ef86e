import type { FoundContainer, Spec } from '@rollcall/deploy';
import { foundContainer } from '@rollcall/deploy/testing';
import { describe, expect, it } from 'vitest';
import { sidecarSpec } from './sidecar.ts';

const app = { name: 'shop', connected: true };
const nothing = {
  port: undefined,
  check: undefined,
  service: undefined,
  routes: undefined,
  env: undefined,
  unset: undefined,
};
const spec = (options: object, before?: Spec, others: readonly FoundContainer[] = []) =>
  sidecarSpec('shop', 'rollcall/sidecar', app, { ...nothing, ...options }, before, others);

const sidecar = (env: Record<string, string>) =>
  foundContainer('x', { spec: { image: 'rollcall/sidecar', env, app } });

describe('the spec of a sidecar', () => {
  it('is made from the options', () => {
    const options = {
      port: 8080,
      check: '/up',
      service: 'api',
      routes: ['/api'],
      env: { ROLLCALL_WEIGHT: '50' },
    };
    expect(spec(options)).toEqual({
      image: 'rollcall/sidecar',
      env: {
        ROLLCALL_NODE: 'shop',
        ROLLCALL_PORT: '8080',
        ROLLCALL_CHECK: '/up',
        ROLLCALL_WEIGHT: '50',
      },
      service: 'api',
      routes: ['/api'],
      app,
    });
  });

  it('stays as it is without options', () => {
    const before = spec({ port: 8080, check: '/up', service: 'api', routes: ['/api'] });
    expect(spec({}, before)).toEqual(before);
    expect(spec({ port: 9090 }, before).env).toMatchObject({ ROLLCALL_PORT: '9090', ROLLCALL_CHECK: '/up' });
  });

  it('loses a variable that is unset, and keeps the others', () => {
    const before = spec({ port: 8080, check: '/up', env: { ROLLCALL_WEIGHT: '50' } });
    expect(spec({ unset: ['ROLLCALL_WEIGHT', 'ROLLCALL_CHECK'] }, before).env).toEqual({
      ROLLCALL_NODE: 'shop',
      ROLLCALL_PORT: '8080',
    });
  });

  it('needs a port', () => {
    expect(() => spec({})).toThrow('--port is missing');
  });

  it.each([
    ['the next after the default', [sidecar({})], '7947'],
    ['the default when that is free', [sidecar({ ROLLCALL_GOSSIP_PORT: '7947' })], undefined],
    ['the next after several', [sidecar({}), sidecar({ ROLLCALL_GOSSIP_PORT: '7947' })], '7948'],
  ])('has a gossip port that is %s', (_, others, port) => {
    const { env } = spec({ port: 80 }, undefined, others);
    expect(env['ROLLCALL_GOSSIP_PORT']).toBe(port);
    expect(env['ROLLCALL_JOIN']).toBe(port && 'rollcall:7946');
  });

  it('keeps its gossip port when another sidecar goes', () => {
    const before = spec({ port: 80 }, undefined, [sidecar({})]);
    expect(spec({}, before)).toEqual(before);
  });
});
