import { createHash } from 'node:crypto';
import { createServer } from 'node:http';
import { defineHandler } from '@rollcall/handler';
import { drainQuery, idleQuery } from '@rollcall/membership';

/**
 * A web node that a test controls: it announces any state and holds requests until they are released. The commands are
 * paths of its port.
 */
const PORT = 3000;
/** Like a real node, retry the query after this timeout, because a busy machine can lose an answer. */
const ANSWER_LIMIT_MS = 2_000;

const tags = (state) => ({ service: 'web', port: PORT, state, weight: 100, check: { by: 'tcp' } });

export default defineHandler({
  name: 'backend',
  variables: {},
  services: [],
  backendTags: () => tags('ready'),
  start({ announce, queries, node }) {
    let held = [];
    let begun = 0;
    let broken = 0;
    const ask = async (query, isYes) => {
      const leaving = { node: node.name, boot: node.boot };
      for (;;) {
        const { answers } = await queries.ask(query, leaving, { nodes: ['ha'], timeoutMs: ANSWER_LIMIT_MS });
        const answer = answers.get('ha');
        if (answer && isYes(answer)) return answer;
      }
    };
    const requestCounts = new WeakMap();
    const commands = {
      '/announce': async ({ searchParams }) => await announce(tags(searchParams.get('state'))),
      // Announce the state like a real node. Otherwise the balancer cancels the drain after 10 s.
      '/drain': async () => {
        await announce(tags('draining'));
        return await ask(drainQuery, ({ applied }) => applied);
      },
      '/idle': () => ask(idleQuery, ({ idle }) => idle),
      '/begun': () => begun,
      '/broken': () => broken,
      '/held': () => held.length,
      '/keep-idle': ({ searchParams }) => {
        server.keepAliveTimeout = Number(searchParams.get('ms'));
      },
      '/release': () => {
        for (const answer of held) answer();
        held = [];
      },
    };

    const server = createServer(async (request, response) => {
      const url = new URL(request.url, 'http://backend');
      if (url.pathname === '/break' && (url.searchParams.get('node') ?? node.name) === node.name) {
        broken += 1;
        request.socket.destroy();
        return;
      }
      // Query parameters become response headers.
      for (const [name, value] of url.searchParams) if (url.pathname === '/') response.setHeader(name, value);
      const { socket } = request;
      requestCounts.set(socket, (requestCounts.get(socket) ?? 0) + 1);
      if (url.pathname === '/connection' && url.searchParams.has('ntlm')) {
        response.statusCode = 401;
        response.setHeader('www-authenticate', 'NTLM challenge');
      }
      if (url.pathname === '/hold') begun += 1;
      response.on('close', () => {
        if (url.pathname === '/hold') begun -= 1;
      });
      let bytes = 0;
      for await (const chunk of request) bytes += chunk.length;
      const answer = (value) => response.end(JSON.stringify(value ?? null));
      const command = commands[url.pathname];
      if (command) answer(await command(url));
      else if (url.pathname === '/connection')
        answer({ node: node.name, port: socket.remotePort, requests: requestCounts.get(socket) });
      else if (url.pathname === '/hold') held.push(() => answer({ node: node.name, bytes }));
      else answer({ node: node.name, headers: request.headers });
    });
    server.on('upgrade', (request, socket) => {
      // RFC 6455, 1.3.
      const key = `${request.headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`;
      const accept = createHash('sha1').update(key).digest('base64');
      socket.write(
        `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`,
      );
      socket.on('error', () => {}).pipe(socket);
    });
    server.listen(PORT);
    return { close: () => server.close() };
  },
});
