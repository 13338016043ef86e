import { describe, expect, it } from 'vitest';
import { type BackendAnnouncement, defineHandler, followsEvents, type Role } from './role.ts';
import { parsed } from './variable.ts';

const role: Role = { name: 'greeter', variables: {}, services: [], start: () => ({}) };
const variable = (name: `ROLLCALL_${string}`) =>
  parsed<string>({ name, about: '', fallback: '', allowed: '', parse: (text) => text });

describe('a role', () => {
  it.each(['a', 'greeter-2', 'r'.repeat(32)])('may be called %s', (name) => {
    expect(defineHandler({ ...role, name }).name).toBe(name);
  });

  it.each<[string, Partial<Role>]>([
    ['no name', { name: '' }],
    ['a name in capitals', { name: 'Greeter' }],
    ['a name of more than 32 letters', { name: 'r'.repeat(33) }],
    ['the name `backend` without backendTags', { name: 'backend' }],
    ["a key of the host's own settings", { variables: { drainSeconds: variable('ROLLCALL_DRAIN') } }],
    ["a variable of the host's own settings", { variables: { own: variable('ROLLCALL_DRAIN_SECONDS') } }],
    ["the file of one of the host's secrets", { variables: { own: variable('ROLLCALL_GOSSIP_KEY_FILE') } }],
  ])('with %s is rejected', (_what, wrong) => {
    expect(() => defineHandler({ ...role, ...wrong })).toThrow(expect.objectContaining({ code: 'BAD_ROLE' }));
  });
});

it('follows other nodes at once, unless it is a backend, of which a host has many', () => {
  expect(followsEvents({})).toBe(true);
  expect(followsEvents({ backendTags: () => ({}) as BackendAnnouncement })).toBe(false);
});
