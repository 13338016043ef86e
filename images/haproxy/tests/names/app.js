// Responds with its node's name, in a different protocol on each port.
import http from 'node:http';
import http2 from 'node:http2';
import net from 'node:net';
import { hostname } from 'node:os';

const respond = (request, response) => request.resume().on('end', () => response.end(hostname()));
const echo = (socket) => socket.on('error', () => undefined).on('data', () => socket.write(hostname()));

http.createServer(respond).listen(1936);
http2.createServer(respond).listen(5051);
net.createServer((socket) => echo(socket).write(hostname())).listen(2525);
net.createServer(echo).listen(9000);
http.createServer(respond).listen(3000);
