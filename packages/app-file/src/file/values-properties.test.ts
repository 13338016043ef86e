import fc from 'fast-check';
import * as v from 'valibot';
import { expect, it } from 'vitest';
import { boolean, cpus, mapping, port } from './values.ts';

it('reads the same values after interpolation has turned them into strings', () => {
  const schema = mapping({ port, cpus, enabled: boolean });
  const valid = fc.record({
    port: fc.integer({ min: 1, max: 65_535 }),
    cpus: fc.nat(6_400).map((hundredths) => hundredths / 100),
    enabled: fc.boolean(),
  });
  const property = fc.property(valid, (values) => {
    const strings = Object.fromEntries(Object.entries(values).map(([key, value]) => [key, String(value)]));
    for (const each of [values, strings]) expect(v.parse(schema, { ...each, 'x-other': 1 })).toEqual(values);
    expect(v.is(schema, { port: values.port + 65_535 })).toBe(false);
  });
  fc.assert(property);
});
