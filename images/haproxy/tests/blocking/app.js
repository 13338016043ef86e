import { existsSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { hostname } from 'node:os';

// Responds with the node's name. /block blocks the event loop until /tmp/blocked is removed, and /slow only responds late.
createServer(({ url }, response) => {
  if (url === '/block') writeFileSync('/tmp/blocked', '');
  while (existsSync('/tmp/blocked')) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
  setTimeout(() => response.end(hostname()), url === '/slow' ? 4_000 : 0);
}).listen(3000);
