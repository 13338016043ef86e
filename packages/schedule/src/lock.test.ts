import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { tryWithLock } from './lock.ts';

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'lock-'));
  return () => rm(directory, { recursive: true });
});

it('has one holder at a time', async () => {
  let count = 0;
  const increment = async () => {
    const before = count;
    await pause(2);
    count = before + 1;
  };
  const contend = async () => {
    for (let round = 0; round < 10; round++)
      while (!(await tryWithLock(directory, increment))) await pause(Math.random() * 50);
  };
  await Promise.all([contend(), contend(), contend()]);
  expect(count).toBe(30);
});

it('stays with a frozen process, and is free once that is killed', async () => {
  const script = "require('node:net').createServer().listen('lock.other', () => console.log('held'))";
  const holder = spawn(process.execPath, ['-e', script], { cwd: directory });
  onTestFinished(() => void holder.kill('SIGKILL'));
  await once(holder.stdout, 'data');
  holder.kill('SIGSTOP');
  expect(await tryWithLock(directory, async () => {})).toBe(false);
  holder.kill('SIGKILL');
  await once(holder, 'exit');
  expect(await tryWithLock(directory, async () => {})).toBe(true);
  expect(await readdir(directory)).toEqual([]);
});
