import { createServer } from 'node:http';
import { hostname } from 'node:os';

// Responds with its name and the client's address. `/wait` never responds, and an upgraded connection echoes.
createServer({ maxHeaderSize: 200_000, keepAliveTimeout: 0 }, (request, response) => {
  if (request.url === '/wait') {
    console.log('/wait has arrived');
    return void response.on('close', () => console.log('/wait was abandoned'));
  }
  response.setHeader('x-client', request.headers['x-forwarded-for'] ?? '');
  request.resume().on('end', () => response.end(hostname()));
})
  .on('upgrade', (_, socket) => {
    socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: echo\r\n\r\n');
    socket.on('error', () => undefined).pipe(socket);
  })
  .listen(3000);
