import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { dockerAt } from './client.ts';
import { accessAdvice, findEngine, usualHosts } from './find-engine.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'rollcall-docker-'));
  for (const name of [
    'DOCKER_HOST',
    'DOCKER_CONTEXT',
    'DOCKER_TLS',
    'DOCKER_TLS_VERIFY',
    'DOCKER_CERT_PATH',
  ]) {
    vi.stubEnv(name, undefined);
  }
  vi.stubEnv('DOCKER_CONFIG', directory);
});
afterEach(() => {
  rmSync(directory, { recursive: true });
  vi.unstubAllEnvs();
});

const answer: RequestListener = (_, response) => {
  response.setHeader('Content-Type', 'application/json');
  response.end(JSON.stringify({ Version: '1.2.3', ApiVersion: '1.41' }));
};

async function listen(server: Server, place: string | number): Promise<void> {
  await new Promise<void>((resolve) => void server.listen(place, resolve));
  onTestFinished(() => void server.close());
}

/** An engine at a unix socket. @returns the socket */
async function engineAtSocket(name = 'engine.sock'): Promise<string> {
  const socket = join(directory, name);
  await listen(createServer(answer), socket);
  return socket;
}

async function engineAtPort(): Promise<number> {
  const server = createServer(answer);
  await listen(server, 0);
  return (server.address() as AddressInfo).port;
}

/** Writes the same files as `docker context create`. */
function makeContext(name: string, endpoint: object, certificates: Readonly<Record<string, string>> = {}) {
  const id = createHash('sha256').update(name).digest('hex');
  const files = Object.entries(certificates).map(([file, from]) => {
    return [join('tls', id, 'docker', file), readFileSync(from, 'utf8')] as const;
  });
  const metadata = JSON.stringify({ Name: name, Metadata: {}, Endpoints: { docker: endpoint } });
  for (const [path, text] of [...files, [join('meta', id, 'meta.json'), metadata] as const]) {
    const file = join(directory, 'contexts', path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
}

/** Makes a key and a self-signed certificate for 127.0.0.1. @returns their files */
function makeCertificate(name: string) {
  const files = { key: join(directory, `${name}.key`), cert: join(directory, `${name}.cert`) };
  const kind = 'req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -days 2 -subj /CN=x';
  const address = ['-addext', 'subjectAltName=IP:127.0.0.1'];
  const options = [...kind.split(' '), ...address, '-keyout', files.key, '-out', files.cert];
  execFileSync('openssl', options, { stdio: 'ignore' });
  return files;
}

describe('DOCKER_HOST', () => {
  it('is used, with no fallback to another engine if it does not respond', async () => {
    const own = `unix://${await engineAtSocket()}`;
    const host = `unix://${join(directory, 'absent.sock')}`;
    vi.stubEnv('DOCKER_HOST', host);
    await expect(findEngine(own)).rejects.toMatchObject({
      code: 'HOST_UNREACHABLE',
      message: `no engine is responding at DOCKER_HOST=${host}: no such socket`,
      advice: [expect.stringContaining('unset DOCKER_HOST')],
    });
  });

  it('may be a path without its scheme', async () => {
    const socket = await engineAtSocket();
    for (const host of [socket, `unix:${socket}`, ` unix://${socket}`]) {
      vi.stubEnv('DOCKER_HOST', host);
      expect(await findEngine()).toMatchObject({ host: `unix://${socket}`, product: 'Docker 1.2.3' });
    }
  });

  it('may be an address, with or without its scheme', async () => {
    const port = await engineAtPort();
    for (const host of [`tcp://127.0.0.1:${port}`, `127.0.0.1:${port}`, `http://127.0.0.1:${port}/`]) {
      vi.stubEnv('DOCKER_HOST', host);
      expect((await findEngine()).host).toMatch(`tcp://127.0.0.1:${port}`);
    }
  });

  it('has the usual port where it names none, and understands IPv6 and pipes', () => {
    const modemAt = (DOCKER_HOST: string) => dockerAt({ DOCKER_HOST }).modem;
    expect(modemAt('tcp://docker')).toMatchObject({ host: 'docker', port: '2375', protocol: 'http' });
    expect(modemAt('tcp://docker:2376')).toMatchObject({ port: '2376', protocol: 'https' });
    expect(modemAt('tcp://[::1]:99')).toMatchObject({ host: '[::1]', port: '99' });
    expect(modemAt('npipe:////./pipe/docker_engine')).toMatchObject({ socketPath: '//./pipe/docker_engine' });
  });

  it.each(['unix://', 'unix://relative', 'docker.sock', 'tcp://host:0', 'tcp://host:99999', 'ftp://host:1'])(
    '%s is refused by name',
    async (host) => {
      vi.stubEnv('DOCKER_HOST', host);
      await expect(findEngine()).rejects.toMatchObject({
        code: 'HOST_INVALID',
        message: expect.stringContaining(`"${host}"`),
        advice: [expect.stringContaining('unix:///')],
      });
    },
  );
});

describe("docker's context", () => {
  it('is the one that DOCKER_CONTEXT names, else the current one; DOCKER_HOST goes before both', async () => {
    const hosts = await Promise.all(
      ['a', 'b', 'c'].map(async (name) => `unix://${await engineAtSocket(name)}`),
    );
    const [one, other, third] = hosts as [string, string, string];
    makeContext('one', { Host: one });
    makeContext('other', { Host: other });
    writeFileSync(join(directory, 'config.json'), '{"currentContext":"one"}');
    expect((await findEngine(third)).host).toBe(one);
    vi.stubEnv('DOCKER_CONTEXT', 'other');
    expect((await findEngine(third)).host).toBe(other);
    vi.stubEnv('DOCKER_CONTEXT', 'default');
    expect((await findEngine(third)).host).toBe(third);
    vi.stubEnv('DOCKER_CONTEXT', 'other');
    vi.stubEnv('DOCKER_HOST', third);
    expect((await findEngine()).host).toBe(third);
  });

  it('that is absent or does not respond is named, and no other engine is used', async () => {
    const own = `unix://${await engineAtSocket()}`;
    makeContext('far', { Host: 'unix:///absent.sock' });
    vi.stubEnv('DOCKER_CONTEXT', 'far');
    await expect(findEngine(own)).rejects.toMatchObject({
      code: 'HOST_UNREACHABLE',
      message: expect.stringContaining('unix:///absent.sock, the Docker context "far"'),
      advice: [expect.stringContaining('DOCKER_CONTEXT')],
    });
    vi.stubEnv('DOCKER_CONTEXT', 'typo');
    await expect(findEngine(own)).rejects.toMatchObject({ code: 'HOST_INVALID' });
  });

  it('has its own certificates, which are in the variables for child processes', async () => {
    const [own, another] = [makeCertificate('own'), makeCertificate('another')];
    const pair = { key: readFileSync(own.key), cert: readFileSync(own.cert) };
    const server = createTlsServer({ ...pair, ca: pair.cert, requestCert: true }, answer);
    await listen(server, 0);
    const Host = `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const client = { 'cert.pem': own.cert, 'key.pem': own.key };
    makeContext('secure', { Host }, { ...client, 'ca.pem': own.cert });
    makeContext('untrusted', { Host }, { ...client, 'ca.pem': another.cert });
    makeContext('careless', { Host, SkipTLSVerify: true }, { ...client, 'ca.pem': another.cert });
    vi.stubEnv('DOCKER_CONTEXT', 'untrusted');
    await expect(findEngine()).rejects.toThrow('self-signed certificate');
    vi.stubEnv('DOCKER_CONTEXT', 'careless');
    expect((await findEngine()).product).toBe('Docker 1.2.3');
    vi.stubEnv('DOCKER_CONTEXT', 'secure');
    const { variables } = await findEngine();
    vi.stubEnv('DOCKER_CONTEXT', undefined);
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
    expect((await findEngine()).product).toBe('Docker 1.2.3');
  });
});

describe('where no engine is named', () => {
  it("tries the given one first, then Docker's sockets, then Podman's", () => {
    vi.stubEnv('XDG_RUNTIME_DIR', '/run/user/1');
    vi.stubEnv('HOME', '/home/me');
    expect(usualHosts()).toEqual([
      'unix:///var/run/docker.sock',
      'unix:///run/user/1/docker.sock',
      'unix:///home/me/.docker/run/docker.sock',
      'unix:///home/me/.docker/desktop/docker.sock',
      'unix:///run/user/1/podman/podman.sock',
      'unix:///run/podman/podman.sock',
    ]);
  });

  it('tries named pipes on Windows', () => {
    const sockets = usualHosts('win32').map((DOCKER_HOST) => dockerAt({ DOCKER_HOST }).modem);
    expect(sockets).toMatchObject([
      { socketPath: '//./pipe/docker_engine' },
      { socketPath: '//./pipe/dockerDesktopLinuxEngine' },
      { socketPath: '//./pipe/podman-machine-default' },
    ]);
  });

  it.runIf(process.getuid?.() === 0)(
    'the error for a socket that refuses the user names the group to join',
    () => {
      const socket = join(directory, 'engine.sock');
      writeFileSync(socket, '');
      chmodSync(socket, 0o660);
      expect(accessAdvice(socket)).toContain('Only root can use');
      // The group daemon, which every Linux has.
      chownSync(socket, 0, 1);
      expect(accessAdvice(socket)).toContain(': join it with `sudo usermod -aG daemon ');
    },
  );
});

it('waits for a busy engine, instead of trying the next one', async () => {
  const socket = join(directory, 'busy.sock');
  const slowly: RequestListener = (request, response) => void setTimeout(answer, 11_000, request, response);
  await listen(createServer(slowly), socket);
  expect(await findEngine(`unix://${socket}`)).toMatchObject({ host: `unix://${socket}` });
});
