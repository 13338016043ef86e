import { createHash } from 'node:crypto';
import { connect } from 'node:tls';
import { AMPLE_TIME, type Balancer, CHROMIUM, Cluster, type TestContainer, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { largeClusterState } from './large-cluster.ts';

let cluster: Cluster;
let ha: Balancer;
let browser: TestContainer;

const SITE = 'site.rollcall.test';
/** Serves a page that displays the protocol over which the browser loaded it. */
const APP = `require('node:http').createServer((_, answer) => {
  answer.setHeader('content-type', 'text/html');
  answer.end('<p></p><script>document.querySelector("p").textContent = performance.getEntriesByType("navigation")[0].nextHopProtocol</script>');
}).listen(3000);`;
const LARGE_PORT = 3000;
/** Serves the balancer's real dashboard with a prepared state. */
const LARGE_SERVER = `const http = require('node:http');
http.createServer(({ url }, response) => {
  if (url === '/rollcall/state') return response.end(require('node:fs').readFileSync('/tmp/state.json'));
  if (url === '/rollcall/monitor') return require('node:fs').readFile('/tmp/monitor.json', (_, text) => response.end(text ?? 'null'));
  http.get('http://ha:1936' + url, (file) => file.pipe(response.writeHead(file.statusCode, file.headers)));
}).listen(${LARGE_PORT}, () => console.log('listening'));`;
const REQUESTS = /aria-label="\d+ requests? in the last five minutes"/;
const HTML = '<img src=x onerror=document.title="broken">';

beforeAll(async () => {
  cluster = await Cluster.open('browser', AMPLE_TIME);
  const { stage, network } = cluster;
  const image = stage.image('chromium', CHROMIUM);
  ha = await cluster.balancer('ha', {
    ports: [80, 443, 1936],
    env: { ROLLCALL_HTTPS: 'on', ROLLCALL_QUIC: 'on' },
  });
  const [container] = await Promise.all([
    image.then((name) => stage.run({ image: name, network, cmd: ['sleep', 'infinity'] })),
    cluster.web('s1', {
      files: { '/app/server.cjs': APP },
      env: {
        ROLLCALL_COMMAND: 'node /app/server.cjs',
        ROLLCALL_ROUTE: `/,${SITE}`,
        ROLLCALL_SET: `answer-header=X-Text: ${HTML}`,
      },
    }),
  ]);
  browser = container;
  await until('the site', () => ha.get(), { accept: ({ status }) => status === 200 });
  // Polling with a browser is expensive.
  await until('a certificate', keyOfSite);
});
afterAll(() => cluster?.close());

/** Returns a page's DOM after its scripts have run. */
async function domOf(url: string, ...options: string[]): Promise<string> {
  const { stdout } = await browser.exec([
    ...['timeout', '60', 'chromium', '--headless', '--no-sandbox', '--disable-background-networking'],
    ...['--disable-dev-shm-usage', '--virtual-time-budget=10000'],
    ...[`--host-resolver-rules=MAP ${SITE} ${ha.container.address}`, ...options, '--dump-dom', url],
  ]);
  return stdout;
}

/** The text of each table row in a section of the dashboard, with its cells separated by `|`. */
function rowsIn(dom: string, section: 'services' | 'backups' | 'certificates'): string[] {
  const html = dom.slice(dom.indexOf(`id="${section}"`)).split('</section>', 1)[0] ?? '';
  return [...html.matchAll(/<tr(?: class="service")?>(<td>.*?)<\/td><\/tr>/g)].map(([, cells = '']) =>
    cells.replaceAll('</td>', '|').replace(/<[^>]*>/g, ''),
  );
}

it('shows services, nodes and certificates, and escapes text from members', async () => {
  const url = 'http://ha:1936/rollcall?open=service:web&open=node:s1';
  const dom = await until('the dashboard', () => domOf(url), {
    accept: (text) => text.includes('>healthy<') && text.includes('Rollcall local CA') && REQUESTS.test(text),
  });
  expect(dom).toContain('<title>ha – Rollcall</title>');
  expect(rowsIn(dom, 'services')).toEqual([
    expect.stringMatching(/^web\|healthy\|1 of 1\|\S+ \+1 more\|/),
    expect.stringMatching(/^s1\|up\|[\d.]+:3000\|\d+$/),
  ]);
  expect(dom).toContain('class="quiet">No monitor is running');
  expect(dom).toContain('reports that it is ready');
  expect(dom).toContain('-header=X-Text: &lt;img src=x onerror');
});

describe('the dashboard of a large cluster', () => {
  const url = `http://large:${LARGE_PORT}/rollcall`;
  let large: TestContainer;
  beforeAll(async () => {
    large = await cluster.stage.run({
      image: 'rollcall/haproxy',
      network: cluster.network,
      aliases: ['large'],
      cmd: ['node', '-e', LARGE_SERVER],
      files: { '/tmp/state.json': JSON.stringify(largeClusterState()) },
    });
    await until('the server to listen', async () => (await large.logs()).includes('listening'));
  });

  it('starts with one row per service, shortens long lists and omits removed nodes', async () => {
    const dom = await domOf(url);
    const services = rowsIn(dom, 'services');
    expect(services).toHaveLength(12);
    expect(services[0]).toMatch(/^shop\|degraded\|48 of 49\|shop-0\.example\.com \+1,499 more\|/);
    expect(services[1]).toMatch(/^api-0\|healthy\|1 of 1\|/);
    const certificates = rowsIn(dom, 'certificates');
    expect(certificates).toHaveLength(10);
    expect(certificates[0]).toBe('shop-777.example.com|Example CA|3 days');
    expect(dom).toContain('>Show all 1,500<');
    expect(dom).toContain('>1 problem<');
    expect(dom).toContain('twin was rejected');
    expect(dom).not.toContain('removed-');
  });

  it('finds a host by the filter, and lists the failing node of its service first', async () => {
    const dom = await domOf(`${url}?filter=SHOP-1234.&open=service:shop`);
    const [service, ...nodes] = rowsIn(dom, 'services');
    expect(service).toMatch(/^shop\|degraded\|48 of 49\|shop-1234\.example\.com\|/);
    expect(nodes).toHaveLength(10);
    expect(nodes[0]).toMatch(/^shop-broken\|down\|/);
    expect(rowsIn(dom, 'certificates')).toEqual(['shop-1234.example.com|Example CA|60 days']);

    const pasted = await domOf(
      `${url}?filter=${encodeURIComponent('https://Shop-12.example.com:8443/api/x?y')}`,
    );
    expect(rowsIn(pasted, 'services')).toEqual([expect.stringMatching(/^shop\|.*\|shop-12\.example\.com\|/)]);
    expect(rowsIn(pasted, 'certificates')).toEqual(['shop-12.example.com|Example CA|60 days']);
  });

  it("shows the monitor's problems as text, the ages of backups, and a dead monitor", async () => {
    const domWith = async (status: object) => {
      await large.exec(['sh', '-c', 'printf %s "$0" > /tmp/monitor.json', JSON.stringify(status)]);
      return await domOf(url);
    };
    const backups = [
      { service: 'backup-db', succeededAt: Date.now() - 5.5 * 3_600_000 },
      { service: 'backup-web' },
    ];
    const dom = await domWith({ problems: [{ kind: 'down', text: HTML }], backups });
    expect(dom).toContain('<li>&lt;img src=x');
    expect(rowsIn(dom, 'backups')).toEqual(['backup-db|5 hours ago', 'backup-web|none yet']);
    expect(await domWith({ error: 'no response' })).toContain('<li>The monitor is not responding');
  });
});

/** Identifies the site's public key, so that the browser can trust its certificate from the local CA. */
function keyOfSite(): Promise<string> {
  return new Promise((resolve, reject) => {
    const options = {
      host: '127.0.0.1',
      port: ha.container.port(443),
      servername: SITE,
      rejectUnauthorized: false,
    };
    const socket = connect(options, () => {
      const key = socket.getPeerX509Certificate()?.publicKey.export({ type: 'spki', format: 'der' });
      resolve(
        createHash('sha256')
          .update(key ?? '')
          .digest('base64'),
      );
      socket.end();
    }).on('error', reject);
  });
}

it('loads a page over HTTP/2, and over HTTP/3 once it knows of that', async () => {
  const trust = `--ignore-certificate-errors-spki-list=${await keyOfSite()}`;
  const protocolOf = async (...options: string[]) =>
    /<p>(.*?)<\/p>/.exec(await domOf(`https://${SITE}/`, trust, ...options))?.[1];
  await until('HTTP/2', () => protocolOf('--disable-quic'), { accept: (protocol) => protocol === 'h2' });
  await until('HTTP/3', () => protocolOf(`--origin-to-force-quic-on=${SITE}:443`), {
    accept: (protocol) => protocol === 'h3',
  });
});
