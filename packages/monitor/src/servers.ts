import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { createInterface } from 'node:readline';
import { http, MONITOR_PORT } from '@rollcall/handler';
import * as v from 'valibot';
import { type MonitorRequest, type MonitorResponse, requestSchema } from './protocol.ts';

/** On loopback, for `MONITOR_PROGRAM`. A Unix socket could not be created on a full disk. */
const REQUEST_PORT = 1938;

const requestLine = v.pipe(v.string(), v.parseJson(), requestSchema);

/** A connection carries one request and its response, each as a line. */
export async function listenForRequests(
  take: (request: MonitorRequest) => Promise<MonitorResponse>,
): Promise<Server> {
  const respond = async (line: string): Promise<MonitorResponse> => {
    const { success, output, issues } = v.safeParse(requestLine, line);
    return success
      ? await take(output)
      : { error: `the request has no valid ${v.getDotPath(issues[0]) ?? 'JSON object'}` };
  };
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    const drop = () => socket.destroy();
    createInterface({ input: socket.on('error', drop) })
      .on('error', drop)
      .once('line', async (line) => socket.end(`${JSON.stringify(await respond(line))}\n`));
  });
  await once(server.listen(REQUEST_PORT, '127.0.0.1'), 'listening');
  return server;
}

/**
 * Serves the status for the balancers' dashboards.
 *
 * @param mayRead the monitor also joins networks that other apps may share
 */
export async function listenForBalancers(
  status: () => unknown,
  mayRead: (address: string | undefined) => boolean,
): Promise<Server> {
  const server = http.createServer(({ socket }, response) => {
    if (mayRead(socket.remoteAddress))
      response.setHeader('content-type', 'application/json').end(JSON.stringify(status()));
    else response.writeHead(403).end();
  });
  await once(server.listen(MONITOR_PORT, '0.0.0.0'), 'listening');
  return server;
}
