import { createServer } from 'node:http';
import { hostname } from 'node:os';

// Responds to every request with the name of its node.
createServer((request, response) => {
  response.setHeader('set-cookie', 'session=1');
  response.end(JSON.stringify({ host: hostname(), cookie: request.headers.cookie ?? null }));
}).listen(3000);
