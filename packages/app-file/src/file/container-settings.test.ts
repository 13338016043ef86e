import fc from 'fast-check';
import { expect, it } from 'vitest';
import { compileApp } from './compile.ts';

function compileWeb(keys: object) {
  const { app, problems } = compileApp({
    name: 'shop',
    services: { web: { image: 'shop:1', ...keys, 'x-rollcall': {} } },
  });
  expect(problems).toEqual([]);
  return app?.services[0]?.spec;
}

it('reads extra_hosts as every version of Compose prints them', () => {
  const address = fc.oneof(fc.ipV4(), fc.ipV6());
  const property = fc.property(
    fc.domain(),
    fc.constantFrom(':', '='),
    address,
    fc.boolean(),
    (host, separator, ip, hasBrackets) => {
      const extra_hosts = [`${host.toUpperCase()}${separator}${hasBrackets ? `[${ip}]` : ip}`];
      expect(compileWeb({ extra_hosts })?.hosts).toEqual({ [host]: [ip] });
    },
  );
  fc.assert(property);
});

it('separates the path of a tmpfs from its options', () => {
  const path = fc.stringMatching(/^\/data(\/[a-z]{1,6}){0,3}$/);
  const property = fc.property(path, fc.constantFrom('', 'size=64m', 'rw,mode=1777'), (target, options) => {
    const tmpfs = [options === '' ? target : `${target}:${options}`];
    expect(compileWeb({ tmpfs })?.tmpfs).toEqual({ [target]: options });
  });
  fc.assert(property);
});
