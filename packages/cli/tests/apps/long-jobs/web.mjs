// Fails every page once the file in FAILS_AFTER exists. /stream stays open until the file `stream.end` exists.
import { existsSync } from 'node:fs';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

const { FAILS_AFTER, PORT } = process.env;

createServer(async (request, response) => {
  if (request.url === '/stream') {
    response.writeHead(200, { 'content-type': 'text/event-stream' });
    while (!existsSync('/queue/stream.end')) {
      response.write('data: more\n\n');
      await sleep(200);
    }
    response.end('data: end\n\n');
    return;
  }
  const fails = request.url !== '/up' && FAILS_AFTER && existsSync(`/queue/${FAILS_AFTER}`);
  response.writeHead(fails ? 500 : 200).end();
}).listen(PORT);
