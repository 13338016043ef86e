import { type Answer, type RequestOptions, request } from '../request.ts';
import { parseStats, type ServerStats, serversIn } from './haproxy-texts.ts';
import { ClusterNode } from './node.ts';

export const WEB_PORT = 80;
export const STATS_PORT = 1936;

/** A balancer of a cluster, with its files, statistics and runtime API. */
export class Balancer extends ClusterNode {
  /** The address for clients on this machine. */
  get url(): string {
    return `http://127.0.0.1:${this.container.port(WEB_PORT)}`;
  }

  /** The address for containers in its network. */
  get urlInside(): string {
    return `http://${this.container.address}:${WEB_PORT}`;
  }

  async get(path = '/', options: RequestOptions = {}): Promise<Answer> {
    return await request(`${this.url}${path}`, options);
  }

  /** Names of the nodes that it has registered: the files in `/nodes`. */
  async registered(): Promise<string[]> {
    return await this.container.list('/nodes');
  }

  async config(): Promise<string> {
    return (await this.container.readFile('/usr/local/etc/haproxy/haproxy.cfg')) ?? '';
  }

  /** Names of the servers in haproxy.cfg. */
  async configured(): Promise<string[]> {
    return serversIn(await this.config()).sort();
  }

  /** The servers on the stats page. */
  async stats(): Promise<ServerStats[]> {
    const response = await request(`http://127.0.0.1:${this.container.port(STATS_PORT)}/;csv`);
    return parseStats(response.text());
  }

  /** Sends `rounds` requests for each of `count` nodes, and returns the names of the nodes that responded. */
  async answering(count: number, rounds = 3): Promise<string[]> {
    const hosts = new Set<string>();
    for (let sent = 0; sent < count * rounds; sent += 1) {
      const response = await this.get();
      hosts.add(
        response.status === 200 ? response.json<{ host: string }>().host : `status ${response.status}`,
      );
    }
    return [...hosts].sort();
  }

  /** The number of HAProxy reloads, including those by previous handlers. */
  async reloads(): Promise<number> {
    const log = await this.container.logsJson('handler');
    return log.filter(({ msg }) => msg === 'reloaded HAProxy').length;
  }

  /** Replaces the template of haproxy.cfg and has the handler read it. `config()` shows whether it is used. */
  async writeTemplate(template: string): Promise<void> {
    await this.container.writeFiles({ '/etc/rollcall/haproxy.cfg.hbs': template });
    await this.signalService('handler', 'h');
  }

  /** Sends a command to the runtime API of HAProxy's worker. @returns the response */
  async runtime(command: string): Promise<string> {
    const script = `
      const socket = require('node:net').connect(process.argv[1]);
      socket.pipe(process.stdout);
      socket.end(process.argv[2]);`;
    const argv = ['node', '-e', script, '/run/rollcall/haproxy-master.sock', `@1 ${command}\n`];
    return (await this.container.exec(argv)).stdout;
  }
}
