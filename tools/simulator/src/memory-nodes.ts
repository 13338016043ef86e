/** What runs inside the containers: apps, their clients, and Rollcall's runtime. Gossip takes no time. */

import { type BalancerView, CLUSTER_LABEL, type ExecResult } from '@rollcall/deploy';
import { STATUS_FILE } from '@rollcall/handler';
import type { NodeResponses, ResponseCount } from '@rollcall/haproxy-handler';
import type { ReadStatus } from '../../../packages/deploy/src/state/node-status.ts';
import { appliedFile, applyTable } from './memory-gateway.ts';
import type { MemoryContainer, MemoryHost } from './memory-host.ts';

const STARTUP_MS = 150;
/** Each node in rotation gets a request this often. */
const REQUEST_MS = 20;
const EARLIER_REQUESTS = 100;

export const serviceOf = ({ desired }: MemoryContainer) =>
  desired?.oneOff ? undefined : desired?.spec.service;
const isWorker = ({ env }: MemoryContainer) => env['ROLLCALL_PORT'] === 'none';
const isServer = (each: MemoryContainer) =>
  each.state === 'running' && each.desired?.role === 'backend' && !each.desired.oneOff && !isWorker(each);

export function isReady({ state, drainedAt, startedAt = 0 }: MemoryContainer, now: number): boolean {
  return state === 'running' && drainedAt === undefined && now >= startedAt + STARTUP_MS;
}

export class MemoryNodes {
  /** For how long clients have received errors. */
  failingMs = 0;
  readonly #host: MemoryHost;
  readonly #counts = new Map<string, ResponseCount>();

  constructor(host: MemoryHost) {
    this.#host = host;
    for (const each of this.#inRotation()) this.#serve(each, EARLIER_REQUESTS);
  }

  advanceTo(now: number): void {
    const requests = Math.floor(now / REQUEST_MS) - Math.floor(this.#host.now / REQUEST_MS);
    if (requests > 0) {
      const nodes = this.#inRotation();
      for (const each of nodes) this.#serve(each, requests);
      if (nodes.some((each) => this.#fails(each))) this.failingMs += requests * REQUEST_MS;
    }
    this.#host.advanceTo(now);
  }

  /** An unknown command succeeds without output. */
  exec(id: string, command: readonly string[]): ExecResult | undefined {
    const [program = '', first, , last = ''] = command;
    const host = this.#host;
    const container = host.find(id);
    if (container?.state !== 'running') return undefined;
    const table = appliedFile(command);
    if (table) return applyTable(host, container, container.files[table] ?? '');
    const printing = (value: unknown) => ({ exitCode: 0, stdout: JSON.stringify(value), stderr: '' });
    if (first === STATUS_FILE) return printing(this.#status(container));
    if (program.endsWith('/monitor'))
      return printing({ status: { problems: [], backups: [], undelivered: 0 } });
    if (last.startsWith('/responses/')) return printing({ responses: this.#responses(container) });
    if (last.startsWith('{')) return printing(this.#probe(JSON.parse(last).address));
    if (program.endsWith('s6-svc') && !container.exit) {
      if (first === '-1') host.drain(id);
      else host.update(id, { drainedAt: undefined });
    }
    return {
      exitCode: Number(program === 'healthy' && !isReady(container, host.now)),
      stdout: '',
      stderr: '',
    };
  }

  #serversOf({ labels }: MemoryContainer): MemoryContainer[] {
    return this.#host.all.filter(
      (each) => isServer(each) && each.labels[CLUSTER_LABEL] === labels[CLUSTER_LABEL],
    );
  }

  #inRotation(): MemoryContainer[] {
    return this.#host.all.filter((each) => isServer(each) && isReady(each, this.#host.now));
  }

  /** With the flaw `overload`, a release works until it has to serve all requests. */
  #fails(node: MemoryContainer): boolean {
    if (node.env['FLAW'] !== 'overload') return node.env['FLAW'] === 'errors';
    return this.#inRotation().every((each) => serviceOf(each) !== serviceOf(node) || each.env['FLAW']);
  }

  #serve(node: MemoryContainer, requests: number): void {
    const { responses = 0, errors = 0 } = this.#counts.get(node.id) ?? {};
    const failed = this.#fails(node) ? requests : 0;
    this.#counts.set(node.id, { responses: responses + requests, errors: errors + failed });
  }

  #probe(address: string): object {
    const node = this.#host.find(address) ?? this.#host.all.find(({ desired }) => desired?.node === address);
    return node?.state === 'running' ? { status: this.#fails(node) ? 500 : 200 } : { error: 'ECONNREFUSED' };
  }

  #responses(balancer: MemoryContainer): NodeResponses[] {
    return this.#serversOf(balancer).map((each) => {
      const total = this.#counts.get(each.id) ?? { responses: 0, errors: 0 };
      const urls = [
        { url: 'GET /', total, recent: total, waiting: 0, status: this.#fails(each) ? 500 : 200 },
      ];
      return { node: each.desired?.node ?? '', total, recent: total, failing: [], urls };
    });
  }

  #status(container: MemoryContainer): ReadStatus {
    const { id, desired, drainedAt } = container;
    const { now } = this.#host;
    const { node = '', role = 'backend' } = desired ?? {};
    const phase = drainedAt === undefined ? 'running' : now < drainedAt ? 'draining' : 'drained';
    const members = [{ name: node, address: id, status: 'alive' as const }];
    const common = { node, boot: id, role, phase, members } as const;
    if (role === 'balancer') return { ...common, roleStatus: this.#view(container) };
    if (!isWorker(container)) return { ...common, roleStatus: { port: 80 } };
    const state = phase !== 'running' ? 'draining' : isReady(container, now) ? 'ready' : 'starting';
    const roleStatus = { service: serviceOf(container), state, hasEnded: phase === 'drained' };
    return { ...common, role: 'worker', roleStatus };
  }

  #view(balancer: MemoryContainer): BalancerView {
    const servers = this.#serversOf(balancer).map((each): BalancerView['servers'][number] => ({
      node: each.desired?.node ?? '',
      service: serviceOf(each) ?? '',
      boot: each.id,
      state: each.drainedAt === undefined ? 'ready' : 'maint',
      up: isReady(each, this.#host.now),
      inFlight: 0,
      suspect: false,
    }));
    const names = [...new Set(servers.map(({ service }) => service))];
    const services = names.map((service) => ({ service, routes: [`/${service}`] }));
    return { servers, services, refused: [], refusedClaims: [], stories: {} };
  }
}
