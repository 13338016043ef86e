import { readFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { connect, isIP } from 'node:net';

// A CDN that connects to its origin over HTTP. Like Cloudflare, it appends to X-Forwarded-For, overwrites X-Forwarded-Proto
// and passes on all other headers. The JSON in `x-edge` names the origin, the visitor's address and its own. It only claims
// that address with the PROXY protocol, so no packet ever has it.
function forward(incoming, response) {
  const { origin, visitor, address } = JSON.parse(incoming.headers['x-edge']);
  const headers = {
    ...incoming.headers,
    'x-forwarded-for': [incoming.headers['x-forwarded-for'] ?? [], visitor].flat().join(', '),
    'x-forwarded-proto': incoming.socket.encrypted ? 'https' : 'http',
  };
  const socket = connect(80, origin);
  const family = isIP(address);
  socket.write(`PROXY TCP${family} ${address} ${family === 4 ? '127.0.0.1' : '::1'} 40000 80\r\n`);
  request({ path: incoming.url, headers, createConnection: () => socket })
    .on('response', (reply) => reply.pipe(response.writeHead(reply.statusCode, reply.headers)))
    .on('error', () => response.writeHead(521).end())
    .end();
}

const pem = readFileSync('/app/site.pem');
createSecureServer({ key: pem, cert: pem }, forward).listen(8443);
createServer(forward).listen(8080);
