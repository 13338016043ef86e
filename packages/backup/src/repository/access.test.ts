import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { prepareAccess } from './access.ts';

it.each(['a\nb', '\uFEFFa\r\nb\r\n', 'a\\nb\\n'])('gives OpenSSH the lines of %j', async (text) => {
  const directory = await mkdtemp(join(tmpdir(), 'rollcall-access-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  await prepareAccess(
    { location: 'sftp:me@example.com:a', password: 'hush', sshKey: text, knownHosts: text },
    directory,
  );
  for (const name of ['key', 'known_hosts'])
    expect(await readFile(join(directory, name), 'utf8')).toBe('a\nb\n');
});
