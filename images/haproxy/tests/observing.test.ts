import type { RecentRequests } from '@rollcall/haproxy-handler';
import {
  AMPLE_TIME,
  type Balancer,
  Cluster,
  request,
  type TestContainer,
  until,
  withPackages,
} from '@rollcall/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import dashboard from '../../../docs/guides/operate/grafana.json' with { type: 'json' };
import { script, send, startAll } from './scripted/services.ts';

let cluster: Cluster;
let ha: Balancer;
let prometheus: TestContainer;

const DOCKERFILE = withPackages(['prometheus']);
const SCRAPE = `global: { scrape_interval: 1s }
scrape_configs:
  - { job_name: haproxy, static_configs: [{ targets: ['ha:1936'] }] }
  - { job_name: rollcall, metrics_path: /metrics/rollcall, static_configs: [{ targets: ['ha:1936'] }] }
`;

/** There is no curl in the image. */
const FETCH = `exec 3<>/dev/tcp/ha/1936; printf 'GET /metrics/rollcall HTTP/1.0\\r\\n\\r\\n' >&3
  sed '1,/^\\r$/d' <&3 | promtool check metrics 2>&1`;

beforeAll(async () => {
  cluster = await Cluster.open('observing', AMPLE_TIME);
  ha = await cluster.balancer('ha', { env: { ROLLCALL_ACCESS_LOG: 'on' } });
  const { stage, network } = cluster;
  const [container] = await Promise.all([
    stage.image('prometheus', DOCKERFILE).then((image) =>
      stage.run({
        image,
        network,
        ports: [9090],
        cmd: ['prometheus', '--config.file=/etc/scrape.yml', '--storage.tsdb.path=/tmp/data'],
        files: { '/etc/scrape.yml': SCRAPE },
      }),
    ),
    cluster.web('s1', { env: { ROLLCALL_SERVICE: 'shop', ROLLCALL_ROUTE: 'shop.example' } }),
  ]);
  prometheus = container;
  await until('the shop', () => get('/'), { accept: ({ status }) => status === 200 });
});
afterAll(() => cluster?.close());

const get = (path: string, headers = {}) => ha.get(path, { headers: { host: 'shop.example', ...headers } });

const logged = (path: string) =>
  until(`the request for ${path} in the log`, async () => {
    const lines = (await ha.container.logs()).split('\n').filter((line) => line.startsWith('{"time"'));
    return lines.map((line) => JSON.parse(line)).find((line) => line.path === path);
  });

it('each request is a line of JSON, without its query string', async () => {
  await get('/health?token=secret', { 'user-agent': 'a "browser"' });
  const line = await logged('/health');
  expect(line).toMatchObject({
    service: 'shop',
    node: 's1',
    method: 'GET',
    host: 'shop.example',
    status: 200,
    user_agent: 'a "browser"',
    protocol: 'HTTP/1.1',
    request_id: expect.stringMatching(/^[0-9a-f-]{36}$/),
  });
  expect(Date.parse(line.time)).toBeGreaterThan(Date.now() - 3_600_000);
  expect(JSON.stringify(line)).not.toContain('secret');
});

it('an ID that a client sends is kept', async () => {
  await get('/absent', { 'x-request-id': 'mine' });
  expect(await logged('/absent')).toMatchObject({ status: 404, request_id: 'mine' });
});

const query = async (text: string): Promise<[number, string][]> => {
  const url = `http://127.0.0.1:${prometheus.port(9090)}/api/v1/query?query=${encodeURIComponent(text)}`;
  const { data } = (await request(url)).json<{ data: { result: { value: [number, string] }[] } }>();
  return data.result.map(({ value }) => value);
};

it('Prometheus reads the metrics of each service, and finds nothing wrong with them', async () => {
  for (const text of [
    'rollcall_requests_total{service="shop",method="GET",status="404"}',
    'rollcall_request_duration_seconds_bucket{service="shop",le="+Inf"}',
    'rollcall_nodes{service="shop",state="up"}',
    'haproxy_backend_http_responses_total{proxy="shop",code="2xx"}',
  ])
    await until(text, () => query(text), { accept: ([value]) => Number(value?.[1]) >= 1 });
  const { stdout, exitCode } = await prometheus.exec([...['bash', '-c', FETCH]]);
  expect({ stdout, exitCode }).toEqual({ stdout: '', exitCode: 0 });
});

it('each panel of the dashboard has something to show', async () => {
  // There are no certificates here, and no failed requests.
  const panels = dashboard.panels.filter(({ title }) => !/certificate|failed/i.test(title));
  expect(panels.length).toBeGreaterThan(3);
  for (const { title, targets } of panels)
    for (const { expr } of targets)
      await until(title, () => query(expr.replaceAll('$service', '.*')), {
        accept: ({ length }) => length > 0,
      });
});

// The new service causes a reload, which resets the counters that the tests above read.
it("the dashboard's p95 is the duration of a request, not a point in a histogram's bucket", async () => {
  await startAll(cluster, ha, { slow: { route: 'slow.example' } });
  await send(ha, 'slow.example/slow', { headers: script({ delayMs: 1_100 }) });
  const { p95Ms } = await until('the statistics', async () => {
    const state = await request(`http://127.0.0.1:${ha.container.port(1936)}/rollcall/state`);
    return state.json<{ requests: RecentRequests[] }>().requests.find(({ service }) => service === 'slow');
  });
  expect(p95Ms).toBe((await logged('/slow')).ms);
});
