import fc from 'fast-check';
import { expect, it } from 'vitest';
import { isPublic, onLoopback, readPort } from './port-mapping.ts';

const number = fc.integer({ min: 1, max: 65_000 });
const port = fc.oneof(
  number.map(String),
  number.map((first) => `${first}-${first + 9}`),
);
const parts = fc.record({
  address: fc.oneof(
    fc.constantFrom('', '0.0.0.0', '127.0.0.1', '[::]'),
    fc.ipV4(),
    fc.ipV6(),
    fc.ipV6().map((ip) => `[${ip}]`),
  ),
  published: fc.oneof(fc.constant(''), port),
  target: port,
  protocol: fc.constantFrom('', 'tcp', 'udp'),
});

/** An entry in which any run of its parts comes from a variable. */
const entry = fc.tuple(parts, fc.nat(2), fc.integer({ min: 1, max: 3 })).chain(([expected, from, count]) => {
  const { address, published, target, protocol } = expected;
  const all = [address, published, protocol ? `${target}/${protocol}` : target];
  const fields = all.slice(all.findIndex(Boolean));
  const start = from % fields.length;
  const value = fields.slice(start, start + count).join(':');
  const forms = [
    value,
    '$SET',
    `\${SET?a:b}`,
    `\${SET-127.0.0.1:1}`,
    `\${EMPTY:-\${UNSET-${value}}}`,
    `\${EMPTY+${value}}`,
  ];
  return fc.constantFrom(...forms).map((form) => ({
    expected,
    text: fields.toSpliced(start, count, form).join(':'),
    variables: { SET: value, EMPTY: '' },
  }));
});

it('reads an entry, wherever its variables begin and end', () => {
  fc.assert(
    fc.property(entry, ({ text, variables, expected }) => {
      expect(readPort(text, variables)).toMatchObject(expected);
    }),
    { numRuns: 1_000 },
  );
});

it('moves an entry to the loopback once, and keeps its ports', () => {
  fc.assert(
    fc.property(entry, ({ text, variables, expected: { address: _, ...ports } }) => {
      const closed = onLoopback(text, variables) ?? text;
      expect(readPort(closed, variables)).toMatchObject(ports);
      expect([variables, {}].map((each) => isPublic(readPort(closed, each)))).toEqual([false, false]);
      expect(onLoopback(closed, variables)).toBeUndefined();
    }),
    { numRuns: 1_000 },
  );
});
