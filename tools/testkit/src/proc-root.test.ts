import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ProcRoot, resolveIn } from './proc-root.ts';

it('follows absolute and relative links without leaving the root', () => {
  const root = mkdtempSync(join(tmpdir(), 'root-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'var'));
  symlinkSync('/run', join(root, 'var/run'));
  symlinkSync('../../../var/run/log', join(root, 'var/log'));
  symlinkSync('loop', join(root, 'loop'));
  expect(resolveIn(root, '/var/run/status')).toBe(`${root}/run/status`);
  expect(resolveIn(root, '/var/log')).toBe(`${root}/run/log`);
  expect(() => resolveIn(root, '/loop')).toThrow('too many symbolic links');
});

it('does not read the files of a process outside the container', () => {
  expect(new ProcRoot('0123456789abcdef', process.pid).read('/', String)).toBeUndefined();
});
