import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const root = fileURLToPath(new URL('../../..', import.meta.url));
/** Tests, the driver itself, the file that chooses it, and the schema of the app file's keys. */
const EXEMPT_FILES = /\.test\.ts$|\/swarm[/.]|\/(open-driver|extension)\.ts$/;
/** An error code, a key of the app file and of `ps --json`, and help. */
const PUBLIC_NAMES = /SWARM_UNFIT:|'swarm'\]|swarm: machines|^ {2}details: \[$.*?^ {2}\],$/gms;

it('no code above the drivers mentions Swarm', () => {
  const files = readdirSync(join(root, 'packages'))
    .filter((name) => ['deploy', 'app-file', 'cli'].includes(name))
    .map((name) => `packages/${name}/src`)
    .flatMap((src) => readdirSync(join(root, src), { recursive: true }).map((file) => `${src}/${file}`))
    .filter((file) => file.endsWith('.ts'));
  expect(files.length).toBeGreaterThan(100);
  const mentions = files
    .filter((file) => !EXEMPT_FILES.test(file))
    .flatMap((file) => {
      const lines = readFileSync(join(root, file), 'utf8').replace(PUBLIC_NAMES, '').split('\n');
      return lines.filter((line) => /swarm/i.test(line)).map((line) => `${file}: ${line.trim()}`);
    });
  expect(mentions).toEqual([]);
});
