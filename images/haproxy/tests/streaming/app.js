import * as http from 'node:http';
import * as http2 from 'node:http2';

const { createServer } = process.env.ROLLCALL_APP_PROTOCOL === 'h2c' ? http2 : http;
const EVENTS = { 'content-type': 'text/event-stream' };

const routes = {
  /** Responds with the size of the request's body. */
  '/': (request, response) => {
    let bytes = 0;
    request.on('data', (chunk) => {
      bytes += chunk.length;
    });
    request.on('end', () => response.end(String(bytes)));
  },
  /** Neither reads the body nor responds. */
  '/wait': ({ url }, response) => {
    console.log(`waiting ${url}`);
    response.on('close', () => console.log(`left ${url}`));
  },
  '/late': (_, response) => setTimeout(() => response.end('late'), 300),
  '/no-events': (_, response) => response.writeHead(200, EVENTS).flushHeaders(),
  '/events': (_, response) => {
    response.writeHead(200, EVENTS).flushHeaders();
    const timer = setInterval(() => response.write(`data: ${Date.now()}\n\n`), 300);
    response.on('close', () => clearInterval(timer));
  },
  '/large-headers': (_, response) => response.writeHead(200, { large: 'x'.repeat(47 * 1024) }).end(),
};

createServer((request, response) =>
  (routes[request.url.split('?')[0]] ?? routes['/'])(request, response),
).listen(3000);
