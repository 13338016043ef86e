import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { hasEnded, tryIp } from './killed-runs.ts';

const prefix = 'rollcall-test-';
const namespace = `${prefix}${process.pid}`;
const linkOf = (pid: string | number) => `rct${pid}`;
/** Two addresses for this run from the network that is reserved for benchmarks (RFC 2544). */
const [machine, far] = addressesOf(process.pid);
const port = 8080;

/**
 * Simulates another machine with a network namespace behind a veth link. Its server responds with the
 * client's address. It has no route to containers, so they reach it only if this machine forwards and
 * masquerades their packets.
 */
export class OtherMachine {
  readonly url = `http://${far}:${port}/`;
  readonly addressOfMachine = machine;
  #server: ChildProcess | undefined;

  async open(): Promise<void> {
    removeKilledRuns();
    ip('netns', 'add', namespace);
    ip('link', 'add', linkOf(process.pid), 'type', 'veth', 'peer', 'name', 'outside', 'netns', namespace);
    ip('address', 'add', `${machine}/30`, 'dev', linkOf(process.pid));
    ip('link', 'set', linkOf(process.pid), 'up');
    ip('-n', namespace, 'address', 'add', `${far}/30`, 'dev', 'outside');
    ip('-n', namespace, 'link', 'set', 'outside', 'up');
    const script = `
      const answer = (request, response) => response.end(request.socket.remoteAddress);
      http.createServer(answer).listen(${port}, '${far}', () => console.log('up'));`;
    this.#server = spawn('ip', ['netns', 'exec', namespace, process.execPath, '-e', script], {
      stdio: ['ignore', 'pipe', 'inherit'],
      env: { ...process.env, NODE_OPTIONS: '' },
    });
    if (this.#server.stdout) await once(this.#server.stdout, 'data');
  }

  close(): void {
    this.#server?.kill('SIGKILL');
    remove(process.pid);
  }
}

/** Removes the servers, namespaces and links of killed runs. */
function removeKilledRuns(): void {
  for (const line of tryIp('netns', 'list').split('\n')) {
    const [name = ''] = line.split(' ');
    const pid = name.startsWith(prefix) ? name.slice(prefix.length) : undefined;
    if (pid === undefined || !hasEnded(pid)) continue;
    for (const left of tryIp('netns', 'pids', name).split('\n').filter(Boolean)) {
      process.kill(Number(left), 'SIGKILL');
    }
    remove(pid);
  }
}

function remove(pid: string | number): void {
  tryIp('link', 'delete', linkOf(pid));
  tryIp('netns', 'delete', `${prefix}${pid}`);
}

/** Derives a /30 in 198.18.0.0/15 from a process ID, and returns its two host addresses. */
function addressesOf(pid: number): [machine: string, far: string] {
  const first = (198 << 24) + (18 << 16) + (pid % 0x8000) * 4;
  const text = (address: number) => [24, 16, 8, 0].map((bits) => (address >>> bits) & 0xff).join('.');
  return [text(first + 1), text(first + 2)];
}

function ip(...args: string[]): void {
  execFileSync('ip', args);
}
