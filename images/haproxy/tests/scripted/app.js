import { createServer } from 'node:http';
import { hostname } from 'node:os';
import { setTimeout as pause } from 'node:timers/promises';
import { gzipSync } from 'node:zlib';

// Responds with what it received. A JSON script in a request header controls the response: `x-login` for requests to
// /verify, where the app acts as an authentication service, and `x-script` for all others.
const uploads = [];
const counts = {};

createServer({ maxHeaderSize: 200_000 }, async (request, response) => {
  const { url, method, headers, rawHeaders } = request;
  if (url === '/uploads') return void response.end(JSON.stringify(uploads));
  if (url.startsWith('/count/')) return void response.end(String(counts[url.slice('/count'.length)] ?? 0));
  counts[url] = (counts[url] ?? 0) + 1;
  const isLogin = url.startsWith('/verify');
  const script = JSON.parse(headers[isLogin ? 'x-login' : 'x-script'] ?? '{}');
  Object.assign(script, script.releases?.[process.env.X_ROLLCALL_RELEASE ?? 'none']);
  if (script.hangsUp) return void request.socket.destroy();
  let bytes = 0;
  try {
    for await (const chunk of request) bytes += chunk.length;
  } catch {
    return void uploads.push({ url, bytes, isComplete: false });
  }
  if (bytes > 0) uploads.push({ url, bytes, isComplete: true });
  if (script.hints) response.writeEarlyHints({ link: '</a.css>; rel=preload' });
  await pause(script.delayMs ?? 0);
  const cookies = (script.cookieBytes ?? []).map((size, index) => [
    'set-cookie',
    `c${index}=${'x'.repeat(size)}`,
  ]);
  const cors =
    method === 'OPTIONS' ? [['access-control-allow-origin', `${url} ${Object.keys(headers)}`]] : [];
  const all = [['x-node', hostname()], ...(script.headers ?? []), ...cookies, ...cors];
  if (isLogin) all.push(['remote-node', hostname()]);
  if (script.gzip)
    return void response.writeHead(401, { 'content-encoding': 'gzip' }).end(gzipSync(script.gzip));
  response.writeHead(script.status ?? (isLogin ? 401 : 200), all.flat());
  if (script.silenceMs) {
    response.write(' ');
    await pause(script.silenceMs);
  }
  response.end(JSON.stringify({ node: hostname(), method, url, headers, rawHeaders, bytes }));
}).listen(3000);
