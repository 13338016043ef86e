import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { packagedProgram } from '../src/conda.ts';

it('rejects a package with another checksum before it unpacks it', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'conda-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const file = join(directory, 'tool-1.0-0.conda');
  await writeFile(file, 'altered');
  const pinned = { url: pathToFileURL(file).href, sha256: '0'.repeat(64) };
  await expect(packagedProgram(pinned, 'tool', directory)).rejects.toThrow(
    /tool-1\.0-0\.conda has the SHA-256 \w{64} instead of 0{64}/,
  );
});
