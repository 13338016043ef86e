import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { findCredentials } from './credentials.ts';

const HUB = 'https://index.docker.io/v1/';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'rollcall-docker-'));
  vi.stubEnv('DOCKER_CONFIG', directory);
  vi.stubEnv('PATH', [directory, process.env['PATH']].join(delimiter));
});
afterEach(() => {
  rmSync(directory, { recursive: true });
  vi.unstubAllEnvs();
});

const writeConfig = (content: string | Buffer) => writeFileSync(join(directory, 'config.json'), content);
const configure = (config: object) => writeConfig(JSON.stringify(config));
const entry = (login: string) => ({ auth: Buffer.from(login).toString('base64') });

function installHelper(name: string, script: string): void {
  writeFileSync(join(directory, `docker-credential-${name}`), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
}

describe('auths', () => {
  it.each([
    ['nginx', HUB],
    ['nginx:1.27', HUB],
    ['team/app@sha256:00', HUB],
    ['docker.io/team/app', HUB],
    ['index.docker.io/team/app', HUB],
    ['team/app', 'docker.io'],
    ['example.com/team/app', 'example.com'],
    ['example.com/app', 'https://example.com/v2/'],
    ['localhost/app', 'localhost'],
    ['registry:5000/app', 'http://registry:5000'],
    ['[::1]:5000/app', '[::1]:5000'],
  ])('%s uses the entry %s', async (reference, key) => {
    configure({ auths: { 'other.example': entry('other:other'), [key]: entry('me:secret') } });
    expect(await findCredentials(reference)).toMatchObject({ username: 'me', password: 'secret' });
  });

  it.each(['example.com:5000/app', 'example.com.test/app', 'sub.example.com/app', 'docker.io.test/app'])(
    "%s does not get another registry's credentials",
    async (reference) => {
      configure({ auths: { 'example.com': entry('me:secret'), [HUB]: entry('me:secret') } });
      expect(await findCredentials(reference)).toBeUndefined();
    },
  );

  it('preserves any password', async () => {
    const text = fc.string({ unit: 'grapheme' });
    const property = fc.asyncProperty(fc.stringMatching(/^[\w@.$-]+$/), text, async (username, password) => {
      configure({ auths: { [HUB]: entry(`${username}:${password}`) } });
      expect(await findCredentials('app')).toEqual({ serveraddress: HUB, username, password });
    });
    await fc.assert(property);
  });

  it('prefers an identity token', async () => {
    configure({ auths: { 'example.com': { ...entry('0000:'), identitytoken: 'token' } } });
    expect(await findCredentials('example.com/app')).toEqual({
      serveraddress: 'example.com',
      identitytoken: 'token',
    });
  });
});

describe('config.json', () => {
  it('may be missing, empty, or have empty entries', async () => {
    expect(await findCredentials('app')).toBeUndefined();
    for (const content of ['', '{"auths":null}', `{"auths":{"${HUB}":{}}}`]) {
      writeConfig(content);
      expect(await findCredentials('app')).toBeUndefined();
    }
  });

  it('may have a byte order mark and CRLF line endings', async () => {
    writeConfig(`\uFEFF${JSON.stringify({ auths: { [HUB]: entry('me:secret') } })}\r\n`);
    expect(await findCredentials('app')).toMatchObject({ username: 'me' });
  });

  it.each([
    ['{"auths": secret', 'is not a JSON object in UTF-8'],
    [Buffer.from('\uFEFF{}', 'utf16le'), 'is not a JSON object in UTF-8'],
    ['{"auths":{"docker.io":"secret"}}', 'auths.docker.io in'],
    ['{"auths":{"docker.io":{"auth":"secret"}}}', 'is not user:password in base64'],
  ])('is rejected without quoting it: %#', async (content, problem) => {
    writeConfig(content);
    await expect(findCredentials('app')).rejects.toThrow(problem);
    await expect(findCredentials('app')).rejects.not.toThrow('secret');
  });
});

describe('a credential helper', () => {
  it('is chosen by credHelpers, then by credsStore, and receives the registry', async () => {
    for (const name of ['store', 'special']) {
      installHelper(name, `printf '{"Username":"${name}","Secret":"%s %s"}' "$1" "$(cat)"`);
    }
    configure({ auths: { [HUB]: {} }, credsStore: 'store', credHelpers: { 'example.com': 'special' } });
    expect(await findCredentials('app')).toMatchObject({ username: 'store', password: `get ${HUB}` });
    expect(await findCredentials('example.com/app')).toMatchObject({
      username: 'special',
      password: 'get example.com',
    });
  });

  it.each([
    [`echo '{"Username":"<token>","Secret":"token"}'`, { serveraddress: HUB, identitytoken: 'token' }],
    ['echo credentials not found in native keychain; exit 1', undefined],
    [`echo '{"ServerURL":"","Username":"","Secret":""}'`, undefined],
  ])('can respond with %s', async (script, expected) => {
    installHelper('store', script);
    configure({ credsStore: 'store' });
    expect(await findCredentials('app')).toEqual(expected);
  });

  it.each([
    ['echo the keychain is locked; exit 1', 'failed: the keychain is locked'],
    ['echo secret', 'printed an invalid response'],
    [undefined, 'is not in PATH'],
  ])('is named when it fails: %s', async (script, problem) => {
    if (script) installHelper('store', script);
    configure({ credsStore: 'store' });
    await expect(findCredentials('app')).rejects.toThrow(`docker-credential-store ${problem}`);
  });
});
