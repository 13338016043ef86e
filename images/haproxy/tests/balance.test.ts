import { builtInTemplate } from '@rollcall/haproxy-handler';
import { AMPLE_TIME, type Balancer, Cluster, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { KeptConnection } from './backend/kept-connection.ts';

const SERVERS = Array.from({ length: 40 }, (_, index) => `m${index}`);
const PATHS = Array.from({ length: 200 }, (_, index) => `/${index}`);

/** More servers than a test can run as nodes. HAProxy itself responds for them, once a request is complete. */
const TEMPLATE = `${builtInTemplate.text.replace('  use_backend ', '  use_backend many\n$&')}
backend many from http
  http-request set-var(txn.backend) str(many)
  http-request set-var(txn.balance) req.hdr(balance)
  use-server %[lua.choose_server] if TRUE
  http-response set-header server-name %s
${SERVERS.map((name) => `  server ${name} abns@many check inter 1h`).join('\n')}

frontend app from http
  bind abns@many
  http-request wait-for-body time 5m
  http-request return status 200
`;

let cluster: Cluster;
let ha: Balancer;

beforeAll(async () => {
  cluster = await Cluster.open('balance', AMPLE_TIME);
  ha = await cluster.balancer('ha', { files: { '/etc/rollcall/haproxy.cfg.hbs': TEMPLATE } });
  await until('the servers', () => serverFor('path'));
});
afterAll(() => cluster?.close());

const serverFor = async (balance: string, path = '/') =>
  (await ha.get(path, { headers: { balance } })).headers['server-name'];

async function serversByPath(): Promise<unknown[]> {
  const servers = [];
  for (const path of PATHS) servers.push(await serverFor('path', path));
  return servers;
}

it('client keeps an address at one server', async () => {
  const servers = await Promise.all(PATHS.slice(0, 10).map((path) => serverFor('client', path)));
  expect([...new Set(servers)]).toEqual([expect.stringMatching(/^m\d+$/)]);
});

it('path spreads paths, moves only those of a server that is out, and returns them with it', async () => {
  const before = await serversByPath();
  expect(new Set(before).size).toBeGreaterThan(30);
  const [out] = before;
  await ha.runtime(`set server many/${out} state maint`);
  const during = await serversByPath();
  expect(during.map((server, index) => server !== before[index])).toEqual(
    before.map((server) => server === out),
  );
  await ha.runtime(`set server many/${out} state ready`);
  expect(await serversByPath()).toEqual(before);
});

it('path moves paths only to a server that is added, and back when it is deleted', async () => {
  const before = await serversByPath();
  await ha.runtime(
    'add server many/added abns@many check inter 1h; @1 enable health many/added; @1 enable server many/added',
  );
  const moved = (await serversByPath()).filter((server, index) => server !== before[index]);
  expect([...new Set(moved)]).toEqual(['added']);
  await ha.runtime('disable server many/added');
  await until('the deletion', async () => (await ha.runtime('del server many/added')).includes('deleted'));
  expect(await serversByPath()).toEqual(before);
});

it('least-connections avoids the servers that are busy', async () => {
  const busy = async () => (await ha.stats()).filter(({ current }) => current > 0);
  await until('idle servers', async () => (await busy()).length === 0);
  const held: KeptConnection[] = [];
  while (held.length < 12) {
    const client = await KeptConnection.open(ha.url);
    client.write(
      'POST / HTTP/1.1\r\nHost: ha\r\nBalance: least-connections\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n1\r\n',
    );
    held.push(client);
    await until('one more busy server', async () => (await busy()).length === held.length);
  }
  const names = (await busy()).map(({ server }) => server);
  for (const path of PATHS.slice(0, 40))
    expect(names).not.toContain(await serverFor('least-connections', path));
  for (const client of held) client.end();
});
