import { createServer } from 'node:http';

const { BROKEN = '', FAULT = '500', HOST = '', FORCE_HTTPS, START_MS = 0, PORT, VERSION = '1' } = process.env;
const broken = BROKEN.split(' ');

const server = createServer(({ url, headers }, response) => {
  if (HOST && headers.host !== HOST) return response.writeHead(400).end();
  if (FORCE_HTTPS && headers['x-forwarded-proto'] !== 'https') {
    return response.writeHead(301, { location: `https://${headers.host}${url}` }).end();
  }
  if (!broken.includes(url)) return response.end(VERSION);
  console.error(`TypeError in ${url}`);
  if (FAULT === 'cut') return response.write('half', () => response.destroy());
  if (FAULT === 'slow') return setTimeout(() => response.end(VERSION), 18_000);
  response.writeHead(Number(FAULT)).end();
});

console.log('migrating');
setTimeout(() => server.listen(PORT), Number(START_MS));
