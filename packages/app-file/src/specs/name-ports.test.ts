import fc from 'fast-check';
import { expect, it } from 'vitest';
import { MAX_OTHER_PORTS, otherPorts } from './name-ports.ts';

it('lists each TCP port once, without the main one', () => {
  expect(otherPorts(['9464', '5000/tcp', '53/udp', '7000-7002', '9464/tcp'], '5000')).toEqual({
    ports: [7000, 7001, 7002, 9464],
    isTruncated: false,
  });
});

it('keeps a single port when a range exceeds the limit', () => {
  expect(otherPorts(['1-65535', '9464'], '3')).toEqual({
    ports: expect.arrayContaining([9464]),
    isTruncated: true,
  });
});

it('returns only valid ports within the limit, for any text', () => {
  const range = fc.tuple(fc.nat(70_000), fc.nat()).map((ends) => ends.join('-'));
  fc.assert(
    fc.property(fc.array(fc.oneof(fc.string(), range)), (declared) => {
      const { ports } = otherPorts(declared, '80');
      expect(ports.length).toBeLessThanOrEqual(MAX_OTHER_PORTS);
      expect(ports.filter((port) => !(port > 0 && port < 65_536) || port === 80)).toEqual([]);
    }),
  );
});
