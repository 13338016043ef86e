import { engineContainer } from '@rollcall/deploy/testing';
import { describe, expect, it } from 'vitest';
import { findApp, nodeNameOf, requireOwnNetwork } from './app.ts';

describe('a container to be added', () => {
  it('is found by its name, or by the start of its ID', () => {
    const all = [engineContainer('blog', { id: 'cafe0123' }), engineContainer('cafe', { id: 'beef4567' })];
    expect(findApp('cafe', all).name).toBe('cafe');
    expect(findApp('cafe0', all).name).toBe('blog');
    expect(findApp('beef', all).name).toBe('cafe');
  });

  it.each([
    ['db', 'there is no container "db"'],
    ['db01-new', 'there is no container "db01-new"'],
    ['db01', 'several container IDs start with "db01": one, two'],
  ])('is not guessed from %s', (given, message) => {
    const all = [engineContainer('one', { id: 'db01-new' }), engineContainer('two', { id: 'db0145' })];
    expect(() => findApp(given, all)).toThrow(expect.objectContaining({ code: 'APP_UNFIT' }));
    expect(() => findApp(given, all)).toThrow(message);
  });

  it.each([
    ['is not there', engineContainer('other'), 'there is no container "shop"'],
    ['has ended', engineContainer('shop', { state: 'exited' }), 'is not running (exited)'],
    ['is paused', engineContainer('shop', { state: 'paused' }), 'is not running (paused)'],
    [
      'is already a node',
      engineContainer('shop', { labels: { 'rollcall.cluster': 'blue' } }),
      'a node of the cluster "blue"',
    ],
  ])('is rejected when it %s', (_, there, message) => {
    expect(() => findApp('shop', [there])).toThrow(expect.objectContaining({ code: 'APP_UNFIT' }));
    expect(() => findApp('shop', [there])).toThrow(message);
  });

  it.each([
    ['shares a network', 'container:abc', 'shares the network of another'],
    ["has the machine's network", 'host', '--network host'],
    ['has no network', 'none', '--network none'],
  ])('is rejected when it %s', (_, mode, message) => {
    expect(() => requireOwnNetwork(engineContainer('shop'), mode)).toThrow(
      expect.objectContaining({ code: 'APP_UNFIT', message: expect.stringContaining(message) }),
    );
    expect(() => requireOwnNetwork(engineContainer('shop'), 'default')).not.toThrow();
  });

  it('gives its name to the node, unless another is given', () => {
    expect(nodeNameOf(engineContainer('shop'), undefined)).toBe('shop');
    expect(nodeNameOf(engineContainer('shop'), 'admin')).toBe('admin');
    expect(() => nodeNameOf(engineContainer('x'.repeat(64)), undefined)).toThrow('is not a valid node name');
  });
});
