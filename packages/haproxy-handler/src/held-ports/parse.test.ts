import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseHeldPorts } from './parse.ts';

it('reads every list that the CLI writes', () => {
  const port = fc.integer({ min: 1, max: 65_535 });
  const holder = fc.tuple(fc.oneof(fc.ipV4(), fc.ipV6()), port).map((parts) => parts.join(':'));
  const lists = fc.uniqueArray(fc.record({ port, holder }), { selector: ({ port }) => port, minLength: 1 });
  fc.assert(
    fc.property(lists, (held) => {
      expect(parseHeldPorts(held.map((each) => `${each.port}=${each.holder}`).join(', '))).toEqual(held);
    }),
  );
});

it.each(['80', '0=a', '65536=a', '80=', '80=../a', '80=..', '80=a b', '80=a,80=b', `80=${'a'.repeat(65)}`])(
  'rejects %s',
  (text) => {
    expect(parseHeldPorts(text)).toBeUndefined();
  },
);
