import { expect, it } from 'vitest';
import { balancerVolumes } from './balancers.ts';

const before = { volumes: { '/etc/rollcall/pages': 'pages:/etc/rollcall/pages:ro' } };
const change = (added?: string[], removed?: string[]) =>
  balancerVolumes({ 'balancer-volume': added, 'balancer-volume-rm': removed }, before);

it('keeps, replaces and removes balancer volumes by their target', () => {
  expect(change()).toEqual(before);
  expect(change(['/srv:/etc/rollcall/pages', 'certs:/etc/rollcall/certificates'])).toEqual({
    volumes: {
      '/etc/rollcall/pages': '/srv:/etc/rollcall/pages',
      '/etc/rollcall/certificates': 'certs:/etc/rollcall/certificates',
    },
  });
  expect(change(undefined, ['/etc/rollcall/pages'])).toEqual({});
});

it.each(['/etc/rollcall', '/var/lib/rollcall', '/var/lib/rollcall/https'])(
  "rejects a mount over Rollcall's own files at %s",
  (target) => {
    expect(() => change([`/srv:${target}`])).toThrow(`cannot mount ${target}`);
  },
);
