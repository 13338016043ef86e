import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Compose } from './program.ts';

async function findComposeOfVersion(version: string): Promise<Compose> {
  const directory = mkdtempSync(join(tmpdir(), 'rollcall-'));
  onTestFinished(() => {
    rmSync(directory, { recursive: true });
    vi.unstubAllEnvs();
  });
  writeFileSync(join(directory, 'docker-compose'), `#!/bin/sh\necho ${version}\n`, { mode: 0o755 });
  vi.stubEnv('PATH', directory);
  return await Compose.find([], new AbortController().signal);
}

it.each(['2.26.1-4', 'v5.5.1', 'dev', '1a2b3c4', 'e8ded29'])('accepts Compose %s', async (version) => {
  expect(await findComposeOfVersion(version)).toBeInstanceOf(Compose);
});

it('rejects Compose 1', async () => {
  await expect(findComposeOfVersion('1.29.2')).rejects.toMatchObject({
    code: 'COMPOSE_ABSENT',
    message: expect.stringContaining('`docker-compose` is 1.29.2'),
  });
});
