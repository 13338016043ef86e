import fc from 'fast-check';
import { expect, it } from 'vitest';
import { settings } from './settings.ts';

const withPort = (host: fc.Arbitrary<string>) =>
  fc
    .tuple(host, fc.option(fc.integer({ min: 1, max: 65_535 })))
    .map(([text, port]) => (port ? `${text}:${port}` : text));
const address = withPort(
  fc.oneof(
    fc.ipV4(),
    fc.ipV6().map((ip) => `[${ip}]`),
  ),
);
const name = withPort(fc.domain());

it('ROLLCALL_JOIN accepts any list of seeds, unless one of them is invalid', () => {
  const property = fc.property(
    fc.array(fc.oneof(address, name), { minLength: 1 }),
    fc.constantFrom(',', ' , '),
    (seeds, separator) => {
      expect(settings.join.parse(seeds.join(separator))).toEqual(seeds);
      expect(settings.join.parse([...seeds, 'a:65536'].join(separator))).toBeUndefined();
    },
  );
  fc.assert(property);
});

it('ROLLCALL_ADVERTISE accepts any IP address, but no host name', () => {
  const property = fc.property(address, name, (ip, host) => {
    expect(settings.advertise.parse(ip)).toBe(ip);
    expect(settings.advertise.parse(host)).toBeUndefined();
  });
  fc.assert(property);
});
