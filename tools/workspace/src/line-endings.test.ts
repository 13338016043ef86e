import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

it('checks scripts out with LF line endings under the defaults of Git for Windows', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'rollcall-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const git = (...words: string[]) =>
    execFileSync('git', ['-c', 'core.autocrlf=true', ...words], { cwd, stdio: 'pipe' });
  const script = '#!/bin/sh\ntrue\n';
  copyFileSync(new URL('../../../.gitattributes', import.meta.url), join(cwd, '.gitattributes'));
  writeFileSync(join(cwd, 'script'), script);
  git('init');
  git('add', '.');
  git('checkout-index', '--all', '--prefix=checkout/');
  expect(readFileSync(join(cwd, 'checkout', 'script'), 'utf8')).toBe(script);
});
