import { createServer } from 'node:http';

const { BROKEN = '', HOST = '', FORCE_HTTPS, START_MS = 0, PORT, VERSION = '1' } = process.env;
const broken = BROKEN.split(' ');

const server = createServer(({ url, headers }, response) => {
  if (HOST && headers.host !== HOST) return response.writeHead(400).end();
  if (FORCE_HTTPS && headers['x-forwarded-proto'] !== 'https') {
    return response.writeHead(301, { location: `https://${headers.host}${url}` }).end();
  }
  if (!broken.includes(url)) return response.end(VERSION);
  console.error(`TypeError in ${url}`);
  response.writeHead(500).end();
});

console.log('migrating');
setTimeout(() => server.listen(PORT), Number(START_MS));
