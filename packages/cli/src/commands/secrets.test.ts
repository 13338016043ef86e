import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { EncryptedFile, keysFile } from '@rollcall/app-file/internal';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { rollcall } from '../cli.ts';
import { recordingHost } from './test-host.ts';

const FILE = 'production.env.age';
let directory: string;
const write = (name: string, content: string | Buffer) => writeFile(join(directory, name), content);
const read = (name: string) => readFile(join(directory, name), 'utf8');
const decrypted = async (name = FILE) => (await EncryptedFile.open(join(directory, name))).text;
const useMachine = (name: string) => vi.stubEnv('XDG_CONFIG_HOME', join(directory, name));

async function secrets(line: string, input: string | Buffer = ''): Promise<string> {
  const host = recordingHost({ directory });
  await rollcall(['secrets', ...line.split(' ')], { ...host, stdin: Readable.from([input]) });
  return host.text();
}

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'rollcall-secrets-'));
  useMachine('first');
  await write('compose.yaml', 'services:\n  web:\n    x-rollcall: {}\n');
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await rm(directory, { recursive: true });
});

it('creates the file and its key, and changes its values', async () => {
  expect(await secrets('set A', 'hunter2\n')).toContain(`Created ${FILE}, and named it in compose.yaml`);
  expect(await read('compose.yaml')).toContain(`env-file: ${FILE}`);
  expect((await stat(keysFile())).mode & 0o777).toBe(0o600);
  await write('more.env', Buffer.from('\uFEFFB=2\r\nC=3', 'utf16le'));
  await secrets('import more.env');
  await secrets('unset B');
  vi.stubEnv('VISUAL', 'echo D=4 >>');
  await secrets('edit');
  expect(await decrypted()).toBe("A='hunter2'\nC=3\nD=4\n");
  expect(await secrets('list')).toBe('A\nC\nD\n');
});

it('does not replace the variables of a plain file with a single one', async () => {
  await write('.env', 'A=1');
  expect(await secrets('set B', '2')).toContain('takes its variables from .env');
  expect(await read('compose.yaml')).not.toContain('env-file');
});

it('leaves the file as it is after invalid input, which it does not print', async () => {
  await secrets('set A', '1');
  const before = await read(FILE);
  vi.stubEnv('VISUAL', 'echo hunter2 ! >>');
  for (const line of ['edit', 'set A', 'set A=hunter2', 'unset B', 'import absent'])
    expect(await secrets(line)).toMatch(/^rollcall: (?!.*hunter2)/s);
  expect(await secrets('set A', '1')).toContain('unchanged');
  expect(await read(FILE)).toBe(before);
});

it('shares a key, until it is rotated', async () => {
  await secrets('set A', '1');
  const key = await secrets('key');
  await write(FILE, `\uFEFF${(await read(FILE)).replaceAll('\n', '\r\n')}`);
  useMachine('second');
  expect(await secrets('list')).toContain('there is no key [KEY_ABSENT]');
  expect(await secrets('add-key', key.slice(0, -2))).toContain('no key matches');
  await secrets('add-key', ` "${key.trim().toLowerCase()}" `);
  await secrets('rotate-key');
  const newKey = await secrets('key');
  useMachine('first');
  expect(await secrets('list')).toContain('no key matches');
  vi.stubEnv('ROLLCALL_SECRETS_KEY', newKey);
  expect(await decrypted()).toBe("A='1'\n");
  await write(FILE, `<<<<<<< HEAD\n${await read(FILE)}`);
  expect(await secrets('list')).toContain('is damaged');
});

it('gives staging and previews their own files and keys', async () => {
  await write('compose.staging.yaml', 'services: {}\n');
  const scopes = {
    production: '',
    staging: ' -f compose.yaml -f compose.staging.yaml',
    preview: ' --previews',
  };
  const keys = new Set<string>();
  for (const [name, scope] of Object.entries(scopes)) {
    await write('plain', `A=${name}`);
    await secrets(`import plain${scope}`);
    keys.add(await secrets(`key${scope}`));
  }
  for (const name of Object.keys(scopes)) expect(await decrypted(`${name}.env.age`)).toBe(`A=${name}\n`);
  expect(keys.size).toBe(3);
});

it('names what an import does not cover', async () => {
  await write('compose.yaml', 'services:\n  web:\n    env_file: [.env, live.env]\n    x-rollcall: {}\n');
  await write('.env', 'A=1\nB=1');
  await write('live.env', 'A=2');
  expect(await secrets('import live.env')).toMatch(/only .env has: B\..*web still reads live.env/s);
  expect(await secrets('set COMPOSE_PROJECT_NAME', 'shop')).toContain('cannot be encrypted');
});

it('keeps a $ in a password, and prints no part of it', async () => {
  await write('plain', 'PW=Xk3$QZ9!m\nURL=db:$PW');
  expect(await secrets('import plain')).toMatch(/^(?!.*QZ9).*PW has a \$/s);
  vi.stubEnv('VISUAL', "echo 'KEY=a$bc' >>");
  expect(await secrets('edit')).toContain('KEY has a $');
  expect(await decrypted()).toBe("PW='Xk3$QZ9!m'\nURL=db:$PW\nKEY='a$bc'\n");
});

it.each([
  ['a\r\nb\r\n', 'A="a\\r\nb\\r\n"\n'],
  ['a\rb\n', 'A="a\\rb"\n'],
  ['\uFEFFa\r\n', "A='a'\n"],
  [Buffer.from('\uFEFFé\r\n', 'utf16le'), "A='é'\n"],
])('sets %j without changing the line endings within it', async (input, stored) => {
  await secrets('set A', input);
  expect(await decrypted()).toBe(stored);
});

it.each(['a\0b\0', Buffer.from([0x30, 0x82])])('rejects the binary value %j', async (input) => {
  expect(await secrets('set A', input)).toContain('Encode a binary value with base64');
});

it('mentions --wait after an editor that exits without a change', async () => {
  await secrets('set A', '1');
  vi.stubEnv('VISUAL', 'true');
  expect(await secrets('edit')).toMatch(/Set VISUAL .*`code --wait`/);
  for (const editor of ['true --wait', 'echo B=2 >>']) {
    vi.stubEnv('VISUAL', editor);
    expect(await secrets('edit')).not.toContain('--wait');
  }
});

it("does not take a key's last line for a variable that would be lost", async () => {
  await write('.env', 'KEY="-----BEGIN KEY-----\nhunter2=\n-----END KEY-----"\nB=1');
  await write('live.env', 'A=2');
  expect(await secrets('import live.env')).toContain('only .env has: KEY, B.');
});
