import { createHash } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { withSettings } from './service-settings.ts';

const shop = (settings?: string) => ({
  routes: ['/'],
  env: { A: '1', ...(settings !== undefined && { ROLLCALL_SET: settings }) },
});

it('settings of a given name replace those before, and others stay', () => {
  const before = shop('timeout=3\nrequest-header=X-A: 1\nrequest-header=X-B: 1');
  expect(withSettings(before, ['request-header=X-C: 1', 'sticky=off'], {})).toEqual({
    A: '1',
    ROLLCALL_SET: 'timeout=3\nrequest-header=X-C: 1\nsticky=off',
  });
  expect(withSettings(shop('timeout=3'), ['timeout='], {})).toEqual({ A: '1' });
});

it('those of the image stay, too, unless they are removed', () => {
  const image = { ROLLCALL_SET: 'allow-from=::1' };
  expect(withSettings(shop(), ['timeout=3'], image)['ROLLCALL_SET']).toBe('allow-from=::1\ntimeout=3');
  expect(withSettings(shop(), ['allow-from='], image)['ROLLCALL_SET']).toBe('');
});

const set = (before: string | undefined, ...given: string[]) =>
  withSettings(shop(before), given, {})['ROLLCALL_SET'] ?? '';
const APR1 = 'anna:$apr1$8sFt66rZ$eup.HOtZcQ/VrnApBM3rR/';

it('a password becomes a bcrypt hash with a random salt, which stays while the password does', () => {
  const first = set(undefined, 'basic-auth=anna:a:b');
  expect(first).toMatch(/^basic-auth=anna:\$2b\$10\$.{53}$/);
  expect(set(undefined, 'basic-auth=anna:a:b')).not.toBe(first);
  expect(set(first, 'basic_auth=anna:a:b')).toBe(first);
  expect(set(first, 'basic-auth=anna:other')).not.toBe(first);
});

it('a sha256 user of an earlier version stays while the password does', () => {
  const stored = `basic-auth=anna:sha256:s:${createHash('sha256').update('ssecret').digest('hex')}`;
  expect(set(stored, 'basic-auth=anna:secret')).toBe(stored);
});

it('a hash is never taken as a password', () => {
  expect(set(undefined, `basic-auth=${APR1}`)).toBe(`basic-auth=${APR1}`);
  expect(() => set(undefined, 'basic-auth=anna:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=')).toThrow('{SHA} hash');
  expect(() => set(undefined, `basic-auth=anna:realm:${'a'.repeat(32)}`)).toThrow('htdigest');
  expect(() => set(undefined, 'basic-auth=anna:$2y$05$short')).toThrow('incomplete hash');
});

it.each(['utf8', 'utf16le'] as const)(
  'reads an htpasswd file in %s with a BOM and CRLF',
  async (encoding) => {
    const directory = await mkdtemp(join(tmpdir(), 'rollcall-'));
    onTestFinished(() => rm(directory, { recursive: true }));
    const file = join(directory, 'users');
    await writeFile(file, `\ufeff# staff\r\n${APR1}:comment\r\n\r\n`, encoding);
    expect(set('basic-auth=old:x\nsticky=off', `basic-auth-file=${file}`)).toBe(
      `sticky=off\nbasic-auth=${APR1}`,
    );
    expect(() => set(undefined, `basic-auth-file=${file}.missing`)).toThrow(/cannot be read: ENOENT/);
  },
);

it('spellings and aliases of a setting replace each other', () => {
  expect(set('answer-header=-Server', 'response-header=-Via')).toBe('response-header=-Via');
  expect(set('allow-from=::1', 'allow_from=cluster')).toBe('allow-from=cluster');
});

it('rejects what a balancer would reject', () => {
  expect(() => set(undefined, 'timeout=soon')).toThrow('--set timeout must be a duration');
  expect(() => set(undefined, 'alow-from=::1')).toThrow('--set alow-from is not a known setting');
  expect(() => withSettings({ ...shop(), routes: ['tcp:5432'] }, ['sticky=off'], {})).toThrow(
    'HTTP services',
  );
});
