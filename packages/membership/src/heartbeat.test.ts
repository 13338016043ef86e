import type { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { formatHeartbeat, parseHeartbeat, subscribeToHeartbeats } from './heartbeat.ts';

it('a report arrives unchanged, wherever its line is divided', () => {
  const blockages = fc.record({ check: fc.constantFrom('http', 'tcp'), unread: fc.array(fc.nat(65_535)) });
  fc.assert(
    fc.property(blockages, fc.nat(), (blockage, position) => {
      const socket = new PassThrough().pause();
      const onHeartbeat = vi.fn();
      subscribeToHeartbeats(socket as unknown as Socket, onHeartbeat);
      const line = `${formatHeartbeat(blockage)}\n`;
      socket.emit('data', line.slice(0, position % line.length));
      socket.emit('data', line.slice(position % line.length));
      expect(onHeartbeat.mock.calls).toEqual([[blockage]]);
    }),
  );
});

it.each(['', 'blocked', 'blocked udp', 'blocked http 1 x', 'blocked http 123456'])(
  '%j is a plain heartbeat',
  (line) => {
    expect(parseHeartbeat(line)).toBeUndefined();
  },
);
