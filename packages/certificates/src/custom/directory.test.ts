import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { examplePair, silentLog } from '../examples.ts';
import { CustomDirectory } from './directory.ts';

let root: string;
let directory: CustomDirectory;
const info = vi.fn();
const [first, second] = [examplePair(['a.org']), examplePair(['a.org'])];

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'certificates-'));
  directory = new CustomDirectory(root, { ...silentLog, info });
});
afterEach(() => rm(root, { recursive: true, force: true }));

/** Writes files and links, and reloads the directory. */
async function write(entries: Record<string, string | { link: string }>): Promise<void> {
  for (const [name, content] of Object.entries(entries)) {
    const path = join(root, name);
    await mkdir(dirname(path), { recursive: true });
    await (typeof content === 'string' ? writeFile(path, content) : symlink(content.link, path));
  }
  await directory.reload();
}

const pems = () => directory.certificates.map(({ pem }) => pem);

it('a missing directory is not an error', async () => {
  await rm(root, { recursive: true });
  await directory.reload();
  expect([directory.certificates, directory.problems]).toEqual([[], []]);
});

it('follows the links of a Kubernetes secret, and survives a loop', async () => {
  await write({
    '..2030/site/tls.pem': first.bundle,
    '..data': { link: '..2030' },
    site: { link: '..data/site' },
    loop: { link: '.' },
  });
  expect([pems(), directory.problems]).toEqual([[first.bundle], []]);
  expect(info).toHaveBeenCalledWith({ file: join(root, 'loop') }, expect.stringContaining('skipped'));
});

it('names every file that it cannot use', async () => {
  await write({ big: 'x'.repeat(1_000_001), dangling: { link: '../gone.pem' }, text: 'hello' });
  expect(directory.problems).toEqual([
    `${root}/big is larger than 1 MB`,
    expect.stringContaining(`${root}/dangling is a link to ../gone.pem, which does not exist`),
    `${root}/text has no certificate or private key in PEM format`,
  ]);
});

it('keeps the previous certificate while only its key has been replaced, but not after it is removed', async () => {
  await write({ 'a.key': first.key, 'a.crt': first.certificate });
  await write({ 'a.key': second.key });
  expect([pems(), directory.problems.length]).toEqual([[first.bundle], 2]);
  await write({ 'a.crt': second.certificate });
  expect([pems(), directory.problems]).toEqual([[second.bundle], []]);
  await rm(join(root, 'a.crt'));
  await directory.reload();
  expect(pems()).toEqual([]);
});
