import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const { address: host } = await lookup('api', 4);
const seen = new Set();
let isCalling = false;
let calling;

async function callBoth() {
  const calls = [actions.http(3000), actions.tcp(25)].map((call) => call.catch(String));
  for (const outcome of await Promise.all(calls)) seen.add(outcome);
}

async function keepCalling() {
  const calls = [];
  for (isCalling = true; isCalling; await sleep(50)) calls.push(callBoth());
  await Promise.all([...calls, callBoth()]);
}

const actions = {
  started: async () => host,
  tcp: (port) => text(net.connect({ host, port })),
  async http(port) {
    const [response] = await once(
      http.get({ host, port, agent: false, headers: { host: 'example.com' } }),
      'response',
    );
    return await text(response);
  },
  async begin() {
    seen.clear();
    await callBoth();
    calling = keepCalling();
  },
  async end() {
    isCalling = false;
    await calling;
    return JSON.stringify([...seen].sort());
  },
};

http
  .createServer(async ({ url }, response) => {
    const [, action, port] = url.split('/');
    response.end(await actions[action](port).catch(String));
  })
  .listen(3000);
