import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Stage } from '@rollcall/testkit';

export interface KeyPair {
  readonly key: string;
  readonly cert: string;
}

export type Certificates = Record<'site' | 'ca' | 'client' | 'stranger', KeyPair>;

/** Creates a certificate for `host`, a CA, its client, and the client of another CA with the same name. */
export async function createCertificates(stage: Stage, host: string): Promise<Certificates> {
  const cwd = await stage.directory();
  const read = (file: string) => readFile(join(cwd, file), 'utf8');
  async function create(name: string, options: string): Promise<KeyPair> {
    const command = `req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -keyout ${name}.key -out ${name}.pem`;
    await promisify(execFile)('openssl', `${command} ${options}`.split(' '), { cwd });
    return { key: await read(`${name}.key`), cert: await read(`${name}.pem`) };
  }
  await create('other', '-subj /CN=ca');
  return {
    site: await create('site', `-subj /CN=site -addext subjectAltName=DNS:${host}`),
    ca: await create('ca', '-subj /CN=ca'),
    client: await create('client', '-subj /CN=cdn -CA ca.pem -CAkey ca.key'),
    stranger: await create('stranger', '-subj /CN=cdn -CA other.pem -CAkey other.key'),
  };
}
