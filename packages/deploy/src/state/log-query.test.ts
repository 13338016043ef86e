import { expect, it } from 'vitest';
import { isSelected } from './log-query.ts';

const isShown = (text: string, hidesRoutine: boolean) =>
  isSelected(
    { at: '', bytes: Buffer.from(`${text}\n`) },
    { name: undefined, since: '', tail: 'all', app: false, hidesRoutine },
  );

it.each([
  '{"level":"info","node":"s1","others":1,"msg":"joined the cluster"}',
  '{"level":"info","node":"s1","agent":"127.0.0.1:7373","msg":"waiting for the Serf agent"}',
  'haproxy: [NOTICE]   (63) : New worker (372) forked',
  'haproxy: [WARNING]  (342) : Proxy rollcall:names stopped (cumulated conns: FE: 0, BE: 0).',
  'haproxy: [WARNING]  (63) : Former worker (342) exited with code 0 (Exit)',
])('hides %s by default', (text) => {
  expect([isShown(text, true), isShown(text, false)]).toEqual([false, true]);
});

it.each([
  'serf: 2026/03/01 12:00:00 [ERR] memberlist: Conflicting address for s1',
  'haproxy: [WARNING]  (63) : Former worker (342) exited with code 139 (Segmentation fault)',
  'haproxy: [WARNING]  (342) : Proxy web hard-stopped (3 remaining conns will be closed).',
  'anna joined the cluster',
])('shows %s', (text) => {
  expect(isShown(text, true)).toBe(true);
});
