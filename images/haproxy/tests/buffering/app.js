import { createServer } from 'node:http';

// Apps that stream. /echo sends each part of the request back at once, and /events sends one event and stays open.
createServer((request, response) => {
  if (request.url === '/echo') return void request.pipe(response);
  if (request.url === '/moved') return void response.writeHead(302, { 'transfer-encoding': 'chunked' }).end();
  if (request.url !== '/events') return void response.end();
  const headers = JSON.parse(request.headers['x-headers']);
  if (headers.connection === 'close') response.removeHeader('transfer-encoding');
  response.writeHead(200, headers).write('data: first\n\n');
})
  .on('checkContinue', (_, response) => response.writeHead(401).end())
  .on('upgrade', (_, socket) => {
    socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n');
    socket.on('error', () => undefined).pipe(socket);
  })
  .listen(3000);
