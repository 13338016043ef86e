import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as v from 'valibot';
import { dockerDirectory } from './settings.ts';

/** The Engine API's `X-Registry-Auth` header. */
export type Credentials = { readonly serveraddress: string } & (
  | { readonly username: string; readonly password: string }
  | { readonly identitytoken: string }
  | { readonly registrytoken: string }
);

/** The key under which `docker login` stores the credentials for Docker Hub. */
const DOCKER_HUB = 'https://index.docker.io/v1/';
/** Long enough to unlock a keychain. */
const HELPER_TIMEOUT_MS = 120_000;

const text = v.nullish(v.string(), '');
const authEntry = v.object({
  auth: text,
  username: text,
  password: text,
  identitytoken: text,
  registrytoken: text,
});
const configFile = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    auths: v.nullish(v.record(v.string(), authEntry), {}),
    credsStore: text,
    credHelpers: v.nullish(v.record(v.string(), v.string()), {}),
  }),
);
/** The protocol is described at https://github.com/docker/docker-credential-helpers. */
const helperOutput = v.pipe(v.string(), v.parseJson(), v.object({ Username: text, Secret: v.string() }));

/**
 * The credentials that `docker pull` would use for an image: from the registry's entry in `credHelpers`, else from
 * `credsStore`, else from `auths`.
 *
 * @returns undefined if the user has not logged in to the image's registry
 * @throws Error if config.json or the helper is unusable. The message never contains a secret.
 */
export async function findCredentials(reference: string): Promise<Credentials | undefined> {
  const server = loginServer(reference);
  const { auths, credsStore, credHelpers } = await readConfig();
  const helper = lookUp(credHelpers, server) ?? credsStore;
  if (helper !== '') return await runHelper(`docker-credential-${helper}`, server);
  const entry = lookUp(auths, server);
  return entry && decodeEntry(entry, server);
}

/** The first component of a name is a registry if it cannot be a user of Docker Hub. */
function loginServer(reference: string): string {
  const [, first = ''] = /^([^/]+)\//.exec(reference) ?? [];
  const isRegistry = /[.:A-Z]|^localhost$/.test(first);
  return isRegistry && hostOf(first) !== hostOf(DOCKER_HUB) ? first : DOCKER_HUB;
}

/** Older clients and CI systems write a key as a URL. */
function hostOf(key: string): string {
  const [host = ''] = key.replace(/^https?:\/\//, '').split('/');
  return host.toLowerCase().replace(/^index\.docker\.io$/, 'docker.io');
}

function lookUp<T>(entries: Readonly<Record<string, T>>, server: string): T | undefined {
  const matches = Object.entries(entries).filter(([key]) => hostOf(key) === hostOf(server));
  return (matches.find(([key]) => key === server) ?? matches[0])?.[1];
}

async function readConfig(): Promise<v.InferOutput<typeof configFile>> {
  const file = join(dockerDirectory(), 'config.json');
  const content = await readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return '';
    throw new Error(`${file} cannot be read: ${error.code}`, { cause: error });
  });
  // trim() also removes a byte order mark.
  const parsed = v.safeParse(configFile, content.trim() || '{}');
  if (parsed.success) return parsed.output;
  const path = v.getDotPath(parsed.issues[0]);
  throw new Error(path === null ? `${file} is not a JSON object in UTF-8` : `${path} in ${file} is invalid`);
}

function decodeEntry(entry: v.InferOutput<typeof authEntry>, serveraddress: string): Credentials | undefined {
  const { auth, username, password, identitytoken, registrytoken } = entry;
  if (identitytoken !== '') return { serveraddress, identitytoken };
  if (registrytoken !== '') return { serveraddress, registrytoken };
  if (auth === '') return username === '' ? undefined : { serveraddress, username, password };
  const [, user, secret = ''] = /^([^:]+):(.*)$/s.exec(Buffer.from(auth, 'base64').toString()) ?? [];
  if (user !== undefined) return { serveraddress, username: user, password: secret };
  throw new Error(`"auth" for ${serveraddress} in config.json is not user:password in base64`);
}

function runHelper(program: string, serveraddress: string): Promise<Credentials | undefined> {
  return new Promise((resolve, reject) => {
    const fail = (problem: string) => reject(new Error(`the credential helper ${program} ${problem}`));
    const child = execFile(program, ['get'], { timeout: HELPER_TIMEOUT_MS }, (error, stdout, stderr) => {
      const output = v.safeParse(helperOutput, stdout);
      if (output.success) {
        const { Username: username, Secret: secret } = output.output;
        if (secret === '') resolve(undefined);
        else if (username === '<token>') resolve({ serveraddress, identitytoken: secret });
        else resolve({ serveraddress, username, password: secret });
      } else if (error === null) fail('printed an invalid response');
      else if (error.code === 'ENOENT') fail('is not in PATH');
      else if (error.killed) fail(`did not respond within ${HELPER_TIMEOUT_MS / 1000} s`);
      else if (stdout.includes('credentials not found')) resolve(undefined);
      else fail(`failed: ${(stderr.trim() || stdout.trim()).split('\n')[0] || error.code}`);
    });
    // A helper can exit without reading its input.
    child.stdin?.on('error', () => undefined).end(serveraddress);
  });
}
