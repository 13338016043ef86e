import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { get } from 'node:https';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { Load } from '@rollcall/churn';
import { until } from '@rollcall/testkit';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { workspace } from './packed.ts';
import { LOCAL_HOST, Swarm } from './swarm.ts';
import type { SwarmHost } from './swarm-host.ts';

const key = randomBytes(32).toString('base64');
let swarm: Swarm;
/** For two engines and their containers on a busy machine. */
const LIMIT_MS = 1_500_000;

beforeAll(async () => {
  swarm = await Swarm.open('swarm');
}, LIMIT_MS);
afterEach(async ({ task }) => {
  if (task.result?.state === 'fail') console.error(await swarm.describe());
});
afterAll(() => swarm?.close());

/** A stack file that docs/guides/other-setups/docker-stack-deploy.md shows. */
async function shownFile(name: string): Promise<string> {
  const page = await readFile(join(workspace, 'docs/guides/other-setups/docker-stack-deploy.md'), 'utf8');
  const [, text] = page.split(`\`\`\`yaml\n# ${name}\n`);
  if (text === undefined)
    throw new Error(`docs/guides/other-setups/docker-stack-deploy.md does not show ${name}`);
  return text.slice(0, text.indexOf('```'));
}

/** The status of the answer by HTTPS at a host of the Swarm, and the certificate's serial number. */
async function answerByHttps({
  httpsPort: port,
}: SwarmHost): Promise<{ status: number | undefined; serial: string }> {
  const options = { port, servername: LOCAL_HOST, headers: { host: LOCAL_HOST }, rejectUnauthorized: false };
  const signal = AbortSignal.timeout(60_000);
  return await new Promise((resolve, reject) => {
    const request = get({ host: '127.0.0.1', agent: false, signal, ...options }, (answer) => {
      const { serialNumber: serial } = (answer.socket as TLSSocket).getPeerCertificate();
      answer.resume();
      resolve({ status: answer.statusCode, serial });
    });
    request.on('error', reject);
  });
}

/** Makes a change while requests are sent to these URLs. @returns the requests that it harmed */
async function harmedBy(urls: readonly [string, ...string[]], change: () => Promise<void>) {
  const load = await Load.start({ urls, rate: 20, seed: 1 });
  try {
    await until('requests to end', () => load.ledger.size >= 40);
    await change();
  } finally {
    await load.stop();
  }
  return load.ledger.harmed();
}

test(
  'each host of a stack serves from the web nodes of all hosts',
  async () => {
    for (const name of ['gossip-key', 'https-secret'])
      await swarm.manager.engine.run('sh', '-c', `echo ${key} | docker secret create rollcall-${name} -`);
    await swarm.deploy(await shownFile('key.yaml'), await shownFile('https.yaml'));
    await swarm.serving(2);
    const running = ['--filter', 'desired-state=running', '--format', '{{.Node}}', 'rollcall_webapp'];
    const hosts = await swarm.manager.docker('service', 'ps', ...running);
    expect(hosts.split('\n').sort()).toEqual(['manager', 'worker']);
  },
  LIMIT_MS,
);

test('the gossip key of the Swarm secret reaches the nodes', async () => {
  expect(await swarm.exec('webapp', 'cat', '/run/rollcall/serf.json')).toContain(key);
});

test('they serve the same certificate by HTTPS', async () => {
  await until('the same certificate', () => Promise.all([swarm.manager, swarm.worker].map(answerByHttps)), {
    accept: ([one, other]) => one?.status === 200 && one.serial === other?.serial,
  });
});

test(
  'scaling and updating lose no request',
  async () => {
    const harmed = await harmedBy([swarm.manager.url, swarm.worker.url], async () => {
      await swarm.manager.docker('service', 'scale', '--detach', 'rollcall_webapp=3');
      await swarm.serving(3);
      await swarm.manager.docker('service', 'scale', '--detach', 'rollcall_webapp=2');
      const before = await swarm.serving(2);
      await swarm.manager.docker('service', 'update', '--detach', '--force', 'rollcall_webapp');
      await swarm.serving(2, { before });
    });
    expect(harmed).toEqual([]);
  },
  LIMIT_MS,
);

test(
  'removing a host loses no request at another one',
  async () => {
    const hosts = [swarm.manager];
    const harmed = await harmedBy([swarm.manager.url], async () => {
      await swarm.manager.docker('node', 'update', '--availability', 'drain', 'worker');
      await swarm.serving(2, { hosts });
      await until('the host to be empty', () => swarm.worker.engine.client.listContainers(), {
        accept: ({ length }) => length === 0,
      });
      await swarm.worker.docker('swarm', 'leave');
      await swarm.manager.docker('node', 'rm', '--force', 'worker');
      await swarm.serving(2, { hosts });
    });
    expect(harmed).toEqual([]);
  },
  LIMIT_MS,
);
