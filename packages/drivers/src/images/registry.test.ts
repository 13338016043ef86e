import fc from 'fast-check';
import { expect, it } from 'vitest';
import { configuredRegistry } from './registry.ts';

it.each([
  ['registry.example.com', 'registry.example.com'],
  ['127.0.0.1:5000', '127.0.0.1:5000'],
  ['[::1]:5000/team', '[::1]:5000/team'],
  [' "https://Registry.Example.com/our.team/" \r', 'registry.example.com/our.team'],
  ['', undefined],
  [' / ', undefined],
  [undefined, undefined],
])('reads ROLLCALL_REGISTRY=%j as %j', (given, registry) => {
  expect(configuredRegistry({ ROLLCALL_REGISTRY: given })).toBe(registry);
});

it.each(['two words', 'user@example.com', 'example.com/Team', 'example.com:port', 'ftp://example.com'])(
  'rejects ROLLCALL_REGISTRY=%j',
  (given) => {
    expect(() => configuredRegistry({ ROLLCALL_REGISTRY: given })).toThrow(
      /ROLLCALL_REGISTRY .* is not allowed/,
    );
  },
);

it('reads any registry back from the forms in which people paste it', () => {
  const port = fc.constantFrom('', ':5000');
  const path = fc.stringMatching(/^(\/[a-z0-9]{1,8}){0,2}$/);
  const property = fc.property(fc.domain(), port, path, (host, suffix, namespace) => {
    const pasted = ` "https://${host.toUpperCase()}${suffix}${namespace}/" `;
    expect(configuredRegistry({ ROLLCALL_REGISTRY: pasted })).toBe(`${host}${suffix}${namespace}`);
  });
  fc.assert(property);
});
