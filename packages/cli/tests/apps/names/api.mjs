import http from 'node:http';
import net from 'node:net';

const { VERSION } = process.env;

// As in SMTP, the server speaks first.
net
  .createServer((socket) =>
    socket
      .on('error', () => socket.destroy())
      .resume()
      .end(`220 ${VERSION}`),
  )
  .listen(25);
for (const port of [5000, 7000, 9464, 3000])
  http
    .createServer(({ headers }, response) => response.end(`${VERSION} at ${port} for ${headers.host}`))
    .listen(port);
