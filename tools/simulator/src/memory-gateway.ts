/** Port holders, the gateway and its links, and the way of a request through them. It does not use the CLI's parser. */
import {
  CLUSTER_LABEL,
  CliError,
  type ExecResult,
  GATEWAY_DIRECTORY,
  HOLDER_SOCKETS,
  PORT_LABEL,
} from '@rollcall/deploy';
import type { MemoryContainer, MemoryHost } from './memory-host.ts';

const TABLE = 'table';
/** A file in the holders' volume. The owner's balancers accept no clients at the addresses that it lists. */
const TAKEN = 'taken';
const EX_DATAERR = 65;

interface PartOptions {
  readonly name: string;
  readonly Cmd: readonly string[];
  readonly Labels: Readonly<Record<string, string>>;
  readonly HostConfig: {
    readonly Binds: readonly string[];
    readonly NetworkMode: string;
    readonly RestartPolicy: { readonly Name: string };
  };
}

/** Creates a holder, a gateway or a link from the options that Docker would get. */
export function createPart(
  host: MemoryHost,
  { name, Cmd, Labels, HostConfig }: PartOptions,
  imageId: string,
): string {
  const id = host.reserve(name, { ...host.images.get(imageId).config.Labels, ...Labels }, imageId);
  if (id === undefined) throw new CliError('ENGINE_FAILED', `the name ${name} is taken`);
  const networks = HostConfig.NetworkMode === 'none' ? [] : [HostConfig.NetworkMode];
  host.update(id, { command: Cmd, networks, policy: HostConfig.RestartPolicy.Name });
  host.mountRuntimeVolumes(id, HostConfig.Binds);
  return id;
}

const volumeAt = (path: string, container: MemoryContainer | undefined) =>
  container?.runtimeVolumes?.[path] ?? '';
const linesOf = (table = '') => table.split('\n').map((line) => line.split(' '));
const running = (host: MemoryHost) => host.all.filter(({ state }) => state === 'running');
const gateways = (host: MemoryHost) => running(host).filter(({ command }) => command?.[0] === 'run');

export function storedTable(host: MemoryHost, part: MemoryContainer | undefined): string | undefined {
  return host.volumes.get(volumeAt(GATEWAY_DIRECTORY, part))?.[TABLE];
}

/** The file that a command passes to `gateway apply`. */
export const appliedFile = (command: readonly string[]) =>
  /gateway apply < (\S+)$/.exec(command.at(-1) ?? '')?.[1];

export function applyTable(host: MemoryHost, part: MemoryContainer, table: string): ExecResult {
  const lines = linesOf(table);
  const routes = lines.filter(([keyword]) => keyword === 'host' || keyword === 'default');
  const isValid =
    new Set(routes.map((words) => String(words.slice(0, -1)))).size === routes.length &&
    routes.every((words) => lines.some(([keyword, app]) => keyword === 'app' && app === words.at(-1)));
  if (!isValid) return { exitCode: EX_DATAERR, stdout: '', stderr: `the table was rejected:\n${table}` };
  host.writeVolume(volumeAt(GATEWAY_DIRECTORY, part), { [TABLE]: table });
  loadTables(host);
  return { exitCode: 0, stdout: '', stderr: '' };
}

/** Only a running gateway takes ports and hands them back. */
export function loadTables(host: MemoryHost): void {
  for (const gateway of gateways(host)) {
    const ports = linesOf(storedTable(host, gateway)).filter(
      ([keyword]) => keyword === 'http' || keyword === 'https',
    );
    host.writeVolume(volumeAt(HOLDER_SOCKETS, gateway), {
      [TAKEN]: ports.map(([, address]) => address).join(),
    });
  }
}

/** The app whose nodes get a request, or the part at which it fails. Wildcards and paths are not simulated. */
export function respondent(host: MemoryHost, url: string): string {
  const { protocol, hostname } = new URL(url);
  const parts = running(host);
  const holder = parts.find(({ published }) => published[0]?.port === (protocol === 'https:' ? 443 : 80));
  if (!holder) return 'no port holder';
  const address = holder.labels[PORT_LABEL] ?? '';
  let sockets = volumeAt(HOLDER_SOCKETS, holder);
  const hasSockets = (each: MemoryContainer) => volumeAt(HOLDER_SOCKETS, each) === sockets;
  if (host.volumes.get(sockets)?.[TAKEN]?.split(',').includes(address)) {
    const gateway = gateways(host).find(hasSockets);
    if (!gateway) return 'no gateway';
    const lines = linesOf(storedTable(host, gateway));
    const entry =
      lines.find(([keyword, name]) => keyword === 'host' && name === hostname) ??
      lines.find(([keyword]) => keyword === 'default');
    if (!entry) return 'no entry';
    const link = parts.find(
      (each) =>
        each.command?.[1] === entry.at(-1) &&
        volumeAt(GATEWAY_DIRECTORY, each) === volumeAt(GATEWAY_DIRECTORY, gateway),
    );
    if (!link) return 'no link';
    sockets = volumeAt(HOLDER_SOCKETS, link);
  }
  const app = parts.find((each) => each.desired?.role === 'balancer' && hasSockets(each))?.labels[
    CLUSTER_LABEL
  ];
  if (!app) return 'no balancer';
  const serves = ({ labels, desired, drainedAt }: MemoryContainer) =>
    labels[CLUSTER_LABEL] === app &&
    drainedAt === undefined &&
    desired?.spec.routes?.some((route) => ['', hostname].includes(route.split('/')[0] ?? ''));
  return parts.some(serves) ? app : `no node of ${app}`;
}
