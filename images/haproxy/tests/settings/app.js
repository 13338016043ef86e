import { createServer } from 'node:http';
import { hostname } from 'node:os';

// Responds with what it received. /verify acts as an authentication service, and /slow responds late.
createServer((request, response) => {
  const { url, headers } = request;
  if (url.startsWith('/verify')) {
    const isKnown = headers.cookie?.includes('login=anna');
    response.writeHead(isKnown ? 200 : 401, {
      'remote-user': 'anna',
      'x-asked': headers['x-forwarded-uri'] ?? '',
    });
    response.end('who are you?');
    return;
  }
  const answer = () => {
    response.setHeader('content-type', 'application/json');
    response.setHeader('server', 'secret/1.0');
    response.setHeader('set-cookie', 'session=1');
    response.end(JSON.stringify({ host: hostname(), url, headers, text: 'x'.repeat(5_000) }));
  };
  setTimeout(answer, url.startsWith('/slow') ? 30_000 : 0);
}).listen(3000);
