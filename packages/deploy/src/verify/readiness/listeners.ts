/** Reads the sockets that a container listens on. The formats are those of proc_net(5). */
import type { Engine } from '../../engine/engine.ts';

/** `local` means a Unix socket, or the image's port on the loopback interface. */
export type Listening = 'network' | 'local' | 'nothing';

const TABLES = ['tcp', 'tcp6', 'unix'].map((name) => `/proc/net/${name}`);
const TCP_LISTENER = /^ *\d+: ([0-9A-F]+):([0-9A-F]{4}) \S+ 0A /gm;
const UNIX_LISTENER = /^\S+: \S+ \S+ 00010000 \S+ \S+ +\d+ \//m;
/** 127.0.0.0/8, also mapped to IPv6, and ::1, in little-endian words. Docker's DNS server listens on 127.0.0.11. */
const LOOPBACK = /^((0{16}FFFF0000)?.{6}7F|0{24}01000000)$/;

/** Undefined if the image has no `cat`, or the container is not running. */
export async function readListening(
  engine: Engine,
  id: string,
  ports: readonly number[],
): Promise<Listening | undefined> {
  // The exit code is 1 on a host without IPv6. Podman rejects a missing program.
  const result = await engine.exec(id, ['cat', ...TABLES]).catch(() => undefined);
  return parseListening(result?.stdout ?? '', ports);
}

export function parseListening(tables: string, ports: readonly number[]): Listening | undefined {
  if (!tables.includes('local_address')) return undefined;
  const tcp = [...tables.matchAll(TCP_LISTENER)];
  if (tcp.some(([, address = '']) => !LOOPBACK.test(address))) return 'network';
  const hasPort = tcp.some(([, , port = '']) => ports.includes(Number.parseInt(port, 16)));
  return hasPort || UNIX_LISTENER.test(tables) ? 'local' : 'nothing';
}
