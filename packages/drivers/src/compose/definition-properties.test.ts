import fc from 'fast-check';
import { expect, it } from 'vitest';
import { CONDITIONS, parseProject } from './definition.ts';

it('reads back any project without its unused keys, and rejects truncated output', () => {
  const byName = <Value>(value: fc.Arbitrary<Value>) =>
    fc.dictionary(fc.stringMatching(/^[a-z][\w-]{0,6}$/), value, { minKeys: 1, maxKeys: 3 });
  const service = fc.record(
    {
      environment: byName(fc.option(fc.string())),
      networks: byName(fc.option(fc.record({ ipv4_address: fc.ipV4() }))),
      ports: fc.array(fc.record({ published: fc.oneof(fc.nat(65_535), fc.nat(65_535).map(String)) })),
      depends_on: byName(fc.record({ condition: fc.constantFrom(...CONDITIONS), required: fc.boolean() })),
    },
    { requiredKeys: [] },
  );
  const property = fc.property(byName(service), fc.nat(), (services, cut) => {
    const json = JSON.stringify({ name: 'shop', services, models: { data: null } });
    expect(parseProject(json)).toEqual({ name: 'shop', services });
    expect(() => parseProject(json.slice(0, cut % json.length))).toThrow(
      expect.objectContaining({ code: 'COMPOSE_FAILED' }),
    );
  });
  fc.assert(property);
});
