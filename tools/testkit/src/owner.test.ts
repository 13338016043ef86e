import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, it } from 'vitest';
import { isGone, ownerOf } from './owner.ts';

it('a running process is not gone', () => {
  expect(isGone(ownerOf(process.pid))).toBe(false);
});

it('a process that has exited is gone', async () => {
  const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)']);
  await once(child, 'spawn');
  const owner = ownerOf(child.pid ?? 0);
  expect(isGone(owner)).toBe(false);
  child.kill('SIGKILL');
  await once(child, 'exit');
  expect(isGone(owner)).toBe(true);
});

it('a process is gone when a later one has its ID', () => {
  const earlier = ownerOf(process.pid).replace(/\.\d*@/, '.1@');
  expect(isGone(earlier)).toBe(true);
});

it('a process of another machine, or an empty label, is not gone', () => {
  expect(isGone('1.1@elsewhere')).toBe(false);
  expect(isGone('')).toBe(false);
});
