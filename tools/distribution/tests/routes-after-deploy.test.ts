import { only, threeFreePorts, until, withFile, withPackages } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { openSmallApp, type SmallApp } from './small-app.ts';

const HOST = 'shop.example.test';
const SITE =
  'server { location / { proxy_pass http://a:8000/; } location /b/ { proxy_pass http://b:8000/; } }';
const NGINX = `${withPackages(['nginx'], 'rollcall/debian:trixie')}
${withFile('/etc/nginx/nginx.conf', `pid /tmp/pid; events {} http { access_log off; proxy_connect_timeout 1s; ${SITE} }`)}
${only('/usr/sbin/nginx /var/lib/nginx /var/log/nginx')}
EXPOSE 80
CMD ["nginx", "-g", "daemon off;"]`;

// The tests build on each other.
let app: SmallApp;
let nginx: string;

async function deploy(version: number, { keys = {}, options = '', name = app.name } = {}): Promise<string> {
  const plain = (text: string) => ({
    image: app.image,
    init: true,
    command: ['sh', '-c', `echo ${text}${version} > index.html; exec httpd -f -p 8000`],
  });
  const services = {
    // Its removal frees a lower address, so that the successors get other ones.
    ...(version === 1 && { first: plain('') }),
    a: { ...plain('a'), volumes: ['data:/data'], depends_on: version === 1 ? ['first'] : [] },
    b: plain('b'),
    web: { image: nginx, depends_on: ['a', 'b'], 'x-rollcall': { route: HOST, ...keys } },
  };
  await app.write(
    { name, services, volumes: { data: {} } },
    { protect: true, ...(name !== app.name && { stats: undefined }) },
  );
  return await app.rollcall(`deploy --watch 1 --ready-limit 200 ${options}`);
}

beforeAll(async () => {
  app = await openSmallApp('routes');
  nginx = await app.stage.image(`${app.name}-nginx`, NGINX);
  expect(await deploy(1)).toMatch(/exit 0\n$/);
});

afterAll(() => app?.close());

test('nginx follows plain containers to their new addresses', async () => {
  const addresses = () =>
    app.terminal.run('for each in a b; do rollcall exec $each -- hostname -i < /dev/null; done');
  const before = await addresses();
  expect(await app.rollcall('down --service first --yes')).toMatch(/exit 0\n$/);
  expect(await deploy(2)).toMatch(/reloaded its proxy.*exit 0\n$/s);
  expect(await addresses()).not.toBe(before);
  await until('both to be served', async () => `${await app.get('/', HOST)} ${await app.get('/b/', HOST)}`, {
    accept: (text) => text === 'a2 b2',
  });
});

test('a redirect to a host without a route is rolled back', async () => {
  const output = await deploy(2, { keys: { set: { 'redirect-host': 'www' } } });
  expect(output).toContain(`GET http://${HOST}/ -> http://www.${HOST}/: `);
  expect(output).toMatch(/1 route stopped working.*The app runs release \d\.\nexit 1\n$/s);
  expect(await app.get('/', HOST)).toBe('a2');
});

test('a renamed app does not take its host without its data', async () => {
  const output = await deploy(2, { name: `${app.name}new`, options: `--take-host ${HOST}` });
  expect(output).toContain(
    `! ${HOST} will be served without the data that "${app.name}" has in the volume ${app.name}_data`,
  );
  expect(output).toContain(`data: { name: ${app.name}_data }`);
  expect(output).toMatch(/need confirmation.*exit 1\n$/s);
});

test('over HTTPS, a route for any host does not hide a redirect to a host without a certificate', async () => {
  const secure = await openSmallApp('secure');
  onTestFinished(() => secure.close());
  const [https] = await threeFreePorts();
  // Only a host with a custom or a trusted certificate is redirected to HTTPS.
  await secure.terminal.run(`mkdir -m 755 certificates; openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=shop \\
    -addext subjectAltName=DNS:shop.localhost -keyout certificates/key.pem -out certificates/shop.pem 2>&1; chmod 644 certificates/*`);
  const volume = `${secure.terminal.directory}/certificates:/etc/rollcall/certificates:ro`;
  const deployWith = async (set: object) => {
    const web = { image: secure.image, 'x-rollcall': { route: 'shop.localhost,/', set } };
    await secure.write(
      { services: { web } },
      { https: true, 'https-port': https, 'balancer-volume': volume },
    );
    return await secure.rollcall('deploy --watch 1 --ready-limit 200');
  };
  expect(await deployWith({})).toMatch(/exit 0\n$/);
  await until('the redirect to HTTPS', () => secure.get('/', 'shop.localhost'), {
    accept: (seen) => seen !== 'home',
  });
  expect(await deployWith({ 'redirect-host': 'www' })).toMatch(
    /-> https:\/\/www\.shop\.localhost\S+ no route has that host.*exit 1\n$/s,
  );
});
