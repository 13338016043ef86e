/**
 * Runs in a rollcall/haproxy container instead of its s6 services. It drives the image's balancer role and a
 * real HAProxy with simulated members instead of Serf.
 */
import { type ChildProcess, type StdioOptions, spawn } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import type { BalancerStatus } from '@rollcall/haproxy-handler';
import type { BackendState, Member, View } from '@rollcall/membership';
import type { ChangeReport, DriverOptions, DriverReport, SizeReport } from './drive.ts';

const ROLE = '/opt/rollcall/role/index.js';
const CONFIGURATION = '/usr/local/etc/haproxy/haproxy.cfg';
const UP_TO_DATE_MARK = '/run/rollcall/haproxy-configuration-is-up-to-date';
const MASTER_SOCKET = '/run/rollcall/haproxy-master.sock';
/** Standard output is reserved for the report, which a log line of HAProxy could otherwise follow or interrupt. */
const TO_STDERR: StdioOptions = ['ignore', process.stderr, process.stderr];
const READ_EVERY_MS = 50;
/** Long enough for 10,000 servers to join at once on a busy machine. */
const LIMIT_MS = 300_000;
/**
 * Accepts connections on every address of 127.0.0.0/8, so that the checks of all servers pass. It waits for the client to
 * close them: a rejected connection is reset, and if that happens at once, the role reports the node as unreachable.
 */
const SINK = `global
  maxconn 9000
frontend sink
  mode http
  option http-ignore-probes
  timeout client 1m
  bind 0.0.0.0:3000 backlog 9000
`;

interface RunningBalancer {
  viewChanged(view: View, changes: readonly never[]): void;
  status(): BalancerStatus;
}

/** The log entry that the role writes after HAProxy has applied a step. */
interface Applied {
  readonly step?: {
    readonly do: string;
    readonly name?: string;
    readonly server?: { readonly name: string };
  };
}

const options: DriverOptions = JSON.parse(process.argv[2] ?? '{}');
const balancer: typeof import('@rollcall/haproxy-handler') = await import(ROLE);
/** Members are reused between views, as in production, because the role compares them by identity. */
const known: Member[] = [];
let view: View = { members: [] };
let haproxy: ChildProcess | undefined;
let isWell = false;
let onApplied: (step: string) => void = () => {};

mkdirSync('/run/rollcall', { recursive: true });
writeFileSync('/run/sink.cfg', SINK);
const sink = spawn('/usr/sbin/haproxy', ['-f', '/run/sink.cfg'], { stdio: TO_STDERR });
const role = (await balancer.default.start(context() as never)) as RunningBalancer;
// Start HAProxy without servers, so that all of them are added through the runtime API.
await untilHolds('HAProxy to be running and healthy', () => isWell);

const sizes: SizeReport[] = [];
for (const size of options.sizes) sizes.push(await measureSize(size));
const report: DriverReport = { sizes, burst: await measureBurst() };
process.stdout.write(`${JSON.stringify(report)}\n`, () => {
  haproxy?.kill('SIGKILL');
  sink.kill('SIGKILL');
  process.exit(0);
});

async function measureSize(servers: number): Promise<SizeReport> {
  const others = members(servers);
  await follow(others);
  const changes: ChangeReport[] = [];
  for (let round = 0; round < options.rounds; round += 1) {
    const boot = `r${round}`;
    changes.push({ what: 'join', ...(await follow([...others, member(servers, 'ready', boot)])) });
    changes.push({ what: 'drain', ...(await follow([...others, member(servers, 'draining', boot)])) });
    changes.push({ what: 'leave', ...(await follow(others)) });
  }
  return {
    servers,
    changes,
    renderMs: Array.from({ length: options.rounds }, () => renderOnce(others)),
    handlerBytes: residentBytes(process.pid),
    haproxyBytes: pidsOfHaproxy().reduce((sum, pid) => sum + residentBytes(pid), 0),
  };
}

async function measureBurst(): Promise<DriverReport['burst']> {
  await follow(members(10));
  await untilWritten();
  const reloads = role.status().reloads.count;
  const { ms } = await follow(members(10 + options.burst));
  // The role recreates this marker after a configuration update, including any reload.
  rmSync(UP_TO_DATE_MARK, { force: true });
  await untilHolds('the end of an update', () => existsSync(UP_TO_DATE_MARK));
  await untilWritten();
  return { joins: options.burst, ms, reloads: role.status().reloads.count - reloads };
}

/** Passes these members to the role, marks all others as left, and waits until HAProxy has applied the change. */
async function follow(next: readonly Member[]): Promise<Omit<ChangeReport, 'what'>> {
  await untilWritten();
  const before = new Map(
    view.members.filter(({ status }) => status === 'alive').map((each) => [each.name, each]),
  );
  const steps = new Set<string>();
  for (const each of next) {
    const { name } = each;
    if (!before.has(name)) steps.add(`add ${name}`);
    else if (before.get(name) !== each) steps.add(`maint ${name}`);
    before.delete(name);
  }
  for (const name of before.keys()) steps.add(`delete ${name}`);
  view = { members: [...next, ...[...before.values()].map((each): Member => ({ ...each, status: 'left' }))] };

  const cpu = process.cpuUsage();
  const fromUs = Number(process.hrtime.bigint() / 1_000n);
  const from = performance.now();
  await new Promise<void>((resolve, reject) => {
    const timer = setTimeout(() => {
      const some = [...steps].slice(0, 3).join(', ');
      reject(new Error(`waited ${LIMIT_MS / 1_000} s for ${steps.size} steps of HAProxy: ${some} ...`));
    }, LIMIT_MS);
    onApplied = (step) => {
      steps.delete(step);
      if (steps.size > 0) return;
      clearTimeout(timer);
      resolve();
    };
    role.viewChanged(view, []);
    onApplied('');
  });
  const ms = performance.now() - from;
  const { user, system } = process.cpuUsage(cpu);
  return { fromUs, ms, cpuMs: (user + system) / 1_000 };
}

/** Waits for haproxy.cfg, which is written after HAProxy is updated and would delay the next change. */
async function untilWritten(): Promise<void> {
  const alive = view.members.filter(({ status }) => status === 'alive');
  const draining = alive.filter(
    (each) => 'tags' in each && 'state' in each.tags && each.tags.state === 'draining',
  );
  await untilHolds(`${CONFIGURATION} to have ${alive.length} servers`, () => {
    const text = readFileSync(CONFIGURATION, 'utf8');
    const count = (line: RegExp) => text.match(line)?.length ?? 0;
    return (
      count(/^ *server s\d+ /gm) === alive.length &&
      count(/^ *server s\d+ .* disabled$/gm) === draining.length
    );
  });
}

async function untilHolds(what: string, holds: () => boolean): Promise<void> {
  const deadline = performance.now() + LIMIT_MS;
  while (!holds()) {
    if (performance.now() > deadline) throw new Error(`waited ${LIMIT_MS / 1_000} s for ${what}`);
    await pause(READ_EVERY_MS);
  }
}

function members(count: number): Member[] {
  for (let index = known.length; index < count; index += 1) known.push(member(index));
  return known.slice(0, count);
}

function member(index: number, state: BackendState = 'ready', boot = 'b1'): Member {
  const common = { role: 'backend', service: 'web', port: 3_000, weight: 100, check: { by: 'tcp' } } as const;
  return {
    name: `s${String(index).padStart(5, '0')}`,
    address: `127.1.${Math.floor(index / 250)}.${1 + (index % 250)}`,
    status: 'alive',
    tags: { ...common, boot, state },
  };
}

/** A stub of the role context, limited to what the balancer role uses. */
function context(): unknown {
  const onDebug = ({ step }: Applied) => {
    if (step) onApplied(`${step.do} ${step.name ?? step.server?.name}`);
  };
  const print = (line: unknown, text: string) => console.error(text, line);
  const config = Object.entries(balancer.variables).map(([key, { fallback }]) => [key, fallback]);
  return {
    config: Object.fromEntries(config),
    node: { name: 'ha', boot: 'b1' },
    agentPorts: [7946, 7373],
    log: { debug: onDebug, info() {}, warn: print, error: print },
    cluster: { on() {} },
    queries: { answer() {} },
    services: {
      up: async () => void startHaproxy(),
      down: async () => {},
      signal: async () => {},
      status: async () => ({ up: haproxy !== undefined }),
    },
    view: () => view,
    announce: async () => {},
    statusChanged() {},
    healthy: (problem?: string) => {
      isWell = problem === undefined && haproxy !== undefined;
    },
  };
}

async function startHaproxy(): Promise<void> {
  await untilHolds(`the file ${CONFIGURATION}`, () => existsSync(CONFIGURATION));
  const args = ['-W', '-S', `${MASTER_SOCKET},mode,600`, '-f', CONFIGURATION];
  haproxy ??= spawn('/usr/sbin/haproxy', args, { stdio: TO_STDERR });
}

function renderOnce(nodes: readonly Member[]): number {
  const { builtInTemplate, exampleValues, renderConfiguration } = balancer;
  const servers = nodes.map(({ name, address }) => ({ ...exampleValues.servers[0], name, address }));
  const from = performance.now();
  renderConfiguration(builtInTemplate, { ...exampleValues, servers } as typeof exampleValues);
  return performance.now() - from;
}

function pidsOfHaproxy(): number[] {
  const commandOf = (pid: number) => {
    try {
      return readFileSync(`/proc/${pid}/comm`, 'utf8').trim();
    } catch {
      // The process has exited since /proc was listed.
      return undefined;
    }
  };
  const pids = readdirSync('/proc').map(Number);
  return pids.filter((pid) => pid > 0 && pid !== sink.pid && commandOf(pid) === 'haproxy');
}

function residentBytes(pid: number): number {
  const [, kib] = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? [];
  return Number(kib) * 1_024;
}
