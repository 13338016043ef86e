/**
 * Runs many real Serf agents in one container, each acting as a backend node. HTTP requests make them start
 * and leave. If an agent exits unexpectedly, the container exits too.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTcpServer } from 'node:net';
import { json } from 'node:stream/consumers';
import {
  agentConfig,
  DEFAULT_GOSSIP_PORT,
  encodeTags,
  isMembershipError,
  SerfClient,
} from '@rollcall/membership';
import type { AgentAnswer, AgentHostOptions, AgentRequest } from './agent-host.ts';

const GOSSIP_PORTS = 10_000;
const RPC_PORTS = 20_000;
const APP_PORTS = 30_000;
const RPC_AUTH = 'bench';
/**
 * Agents rejoin after this delay, much as a node's handler does. An agent that joins only once may remain
 * `leaving` in the view of one that joined at the same time.
 */
const JOIN_AGAIN_MS = 2_000;

interface Agent {
  readonly process: ChildProcess;
  readonly exited: Promise<unknown>;
  isLeaving: boolean;
}

const { agents, gossipKey, seed, port }: AgentHostOptions = JSON.parse(process.argv[2] ?? '{}');
/** The port is explicit, because an agent would otherwise assume that the seed uses the same port as itself. */
const SEED = `${seed}:${DEFAULT_GOSSIP_PORT}`;
const running = new Map<string, Agent>();

for (const index of agents.keys()) {
  // This listener accepts the balancer's health checks.
  createTcpServer((socket) => socket.on('error', () => {}).destroy()).listen(APP_PORTS + index);
}
createServer(async (request, response) => {
  try {
    response.end(JSON.stringify(await handle((await json(request)) as AgentRequest)));
  } catch (error) {
    response.writeHead(500).end(String(error));
  }
}).listen(port);

async function handle(request: AgentRequest): Promise<AgentAnswer> {
  switch (request.do) {
    case 'start': {
      await Promise.all(request.agents.map((name) => running.get(name)?.exited));
      const at = Date.now();
      for (const name of request.agents) start(name);
      return { at };
    }
    case 'leave': {
      const agent = running.get(request.agent);
      if (!agent) throw new Error(`${request.agent} is not running`);
      const at = Date.now();
      agent.isLeaving = true;
      agent.process.kill('SIGINT');
      return { at };
    }
    case 'count': {
      const alive: number[] = [];
      for (const name of running.keys()) alive.push(await aliveFor(name));
      return { at: Date.now(), alive: Math.min(...alive) };
    }
  }
}

function start(name: string): void {
  const index = agents.indexOf(name);
  const file = `/run/${name}.json`;
  const config = {
    ...agentConfig({
      name,
      gossipPort: GOSSIP_PORTS + index,
      key: gossipKey,
      rpcPort: RPC_PORTS + index,
      rpcAuth: RPC_AUTH,
    }),
    tags: encodeTags({
      role: 'backend',
      boot: randomBytes(4).toString('hex'),
      service: 'web',
      port: APP_PORTS + index,
      state: 'ready',
      weight: 100,
      check: { by: 'tcp' },
    }),
    retry_join: [SEED],
    retry_interval: '1s',
  };
  writeFileSync(file, JSON.stringify(config));
  const child = spawn('/usr/bin/serf', ['agent', '-config-file', file], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const agent: Agent = { process: child, exited: once(child, 'exit'), isLeaving: false };
  running.set(name, agent);
  setTimeout(() => void callAgent(name, (client) => client.join([SEED])), JOIN_AGAIN_MS);
  void agent.exited.then(() => {
    running.delete(name);
    if (agent.isLeaving) return;
    console.error(`the agent ${name} exited with ${child.exitCode ?? child.signalCode}`);
    process.exit(1);
  });
}

async function aliveFor(agent: string): Promise<number> {
  const members = (await callAgent(agent, (client) => client.members())) ?? [];
  return members.filter(({ Status }) => Status === 'alive').length;
}

/** @returns undefined if the agent is not responding, such as while it starts or exits */
async function callAgent<T>(agent: string, call: (client: SerfClient) => Promise<T>): Promise<T | undefined> {
  try {
    const client = await SerfClient.connect({
      host: '127.0.0.1',
      port: RPC_PORTS + agents.indexOf(agent),
      authKey: RPC_AUTH,
    });
    return await call(client).finally(() => client.close());
  } catch (error) {
    if (isMembershipError(error)) return undefined;
    throw error;
  }
}
