import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseComposeContent } from './compose-services.ts';

const parseService = (web: object) => parseComposeContent({ services: { web } })?.services['web'];
const number = fc.integer({ min: 1, max: 65_535 });
const port = fc.oneof(
  number.map(String),
  number.map((fallback) => `\${PORT:-${fallback}}`),
);
const address = fc.oneof(
  fc.ipV4(),
  fc.ipV6().map((ip) => `[${ip}]`),
);

it('splits a port mapping, but not inside a variable or an IPv6 address', () => {
  fc.assert(
    fc.property(address, port, port, fc.constantFrom('tcp', 'udp'), (ip, published, target, protocol) => {
      const ports = [
        target,
        `${published}:${target}`,
        `${ip}::${target}`,
        `${ip}:${published}:${target}/${protocol}`,
      ];
      expect(parseService({ ports })?.ports).toEqual([
        { target },
        { target, published },
        { target, host_ip: ip },
        { target, published, host_ip: ip, protocol },
      ]);
    }),
  );
});

it('keeps the rest of a service, whatever value one key has', () => {
  const key = fc.constantFrom('build', 'ports', 'expose', 'depends_on', 'profiles', 'x-rollcall');
  fc.assert(
    fc.property(key, fc.jsonValue(), (name, value) => {
      expect(parseService({ image: 'shop', [name]: value })?.image).toBe('shop');
    }),
  );
});
