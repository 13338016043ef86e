// Logs each message and heartbeat as a line of JSON. A request for /status/CODE sets the response to later messages.
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

let status = 200;

createServer(async (request, response) => {
  const [, path, code] = request.url.split('/');
  const body = await text(request);
  if (path === 'status') status = Number(code);
  else if (path === 'heartbeat') console.log('{}');
  else if (status === 200) console.log(body);
  else response.statusCode = status;
  response.end();
}).listen(8080);
