// The demo app, which rollcall/webapp runs unless ROLLCALL_COMMAND is set.
import { setMaxListeners } from 'node:events';
import { createServer } from 'node:http';
import { BadRequest, routes, sendJson } from './routes.js';
import { closeWebsockets, echoWebsocket } from './websocket.js';

const PORT = Number(process.env.ROLLCALL_PORT || 3000);

const stopping = new AbortController();
// Every open event stream adds a listener.
setMaxListeners(0, stopping.signal);

const server = createServer(async (request, response) => {
  const method = request.method === 'HEAD' ? 'GET' : request.method;
  response.on('close', () => stopping.signal.aborted && server.closeIdleConnections());
  try {
    const { pathname, searchParams: query } = new URL(`http://app${request.url}`);
    const handle = routes[`${method} ${pathname}`];
    if (handle) await handle({ request, response, query, stopping: stopping.signal });
    else sendJson(response, { error: `no route for ${method} ${pathname}` }, 404);
  } catch (error) {
    sendError(response, error);
  }
});

// Let the balancer close idle connections. If the app closed one, the balancer might be reusing it at that moment.
server.keepAliveTimeout = 0;
server.on('upgrade', echoWebsocket);
server.on('error', (error) => {
  console.error(`cannot listen on port ${PORT}: ${error.message}`);
  process.exit(1);
});
server.listen(PORT, () => console.log(`demo app: listening on port ${server.address().port}`));

process.on('SIGTERM', () => {
  stopping.abort();
  closeWebsockets();
  server.close(() => process.exit(0));
});
process.on('uncaughtException', (error) => console.error('demo app:', error));

function sendError(response, error) {
  if (response.destroyed) return;
  if (response.headersSent) response.destroy();
  else if (error instanceof BadRequest) sendJson(response, { error: error.message }, 400);
  else {
    console.error('demo app:', error);
    sendJson(response, { error: 'internal server error' }, 500);
  }
}
