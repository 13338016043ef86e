import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseUnread } from './unread-connections.ts';

const [NODE, BALANCER, OTHER] = ['030012AC', '020012AC', '040012AC'];
const hex = (value: number, digits: number) => value.toString(16).toUpperCase().padStart(digits, '0');
const row = (client: string, port: number, bytes: number, state = '01') =>
  `   1: ${NODE}:0BB8 ${client}:${hex(port, 4)} ${state} 00000000:${hex(bytes, 8)} 00:00000000 00000000  7373 0 0\n`;

it('lists a port only if every connection from it is unread', () => {
  const connections = fc.array(
    fc.tuple(fc.constantFrom(BALANCER, OTHER), fc.integer({ min: 40_000, max: 40_005 }), fc.nat(2)),
  );
  fc.assert(
    fc.property(connections, (rows) => {
      const isUnread = (wanted: number) => rows.every(([, port, bytes]) => port !== wanted || bytes > 0);
      const ports = [...new Set(rows.map(([, port]) => port))].filter(isUnread).sort();
      expect(parseUnread(rows.map((each) => row(...each)).join(''), 3000)).toEqual({ hasOwn: false, ports });
    }),
  );
});

it("finds the node's own unread check, also after it was closed, but only at the app's port", () => {
  expect(parseUnread(row(NODE, 1, 1, '08'), 3000)).toEqual({ hasOwn: true, ports: [] });
  expect(parseUnread(row(NODE, 1, 0) + row(NODE, 0, 5, '0A'), 3000).hasOwn).toBe(false);
  expect(parseUnread(row(NODE, 1, 80), 3001).hasOwn).toBe(false);
});
