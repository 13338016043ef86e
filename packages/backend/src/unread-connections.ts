import { readFile } from 'node:fs/promises';

/**
 * A row of /proc/net/tcp in the state ESTABLISHED or CLOSE_WAIT: both addresses and ports, and the unread bytes. Connections
 * that the app has not accepted are included, and an unread FIN counts as a byte.
 * https://docs.kernel.org/networking/proc_net_tcp.html
 */
const CONNECTION = /^ *\d+: (\w+):([0-9A-F]{4}) (\w+):([0-9A-F]{4}) 0[18] \w+:([0-9A-F]{8}) /gm;

/** The connections to an app that have data waiting in the kernel. */
export interface UnreadConnections {
  /** Whether one of them comes from the node itself, as a health check does. */
  readonly hasOwn: boolean;
  /** The client ports of the others, sorted. */
  readonly ports: readonly number[];
}

export function parseUnread(table: string, appPort: number): UnreadConnections {
  const [unread, read] = [new Set<number>(), new Set<number>()];
  let hasOwn = false;
  for (const [, address, port = '', client, clientPort = '', bytes = ''] of table.matchAll(CONNECTION)) {
    if (Number.parseInt(port, 16) !== appPort) continue;
    const isUnread = Number.parseInt(bytes, 16) > 0;
    if (client === address) hasOwn ||= isUnread;
    else (isUnread ? unread : read).add(Number.parseInt(clientPort, 16));
  }
  // Two balancers may use the same port.
  return { hasOwn, ports: [...unread].filter((port) => !read.has(port)).sort((one, other) => one - other) };
}

/** The kernel scans all connections of the host for this, so it is too slow to poll a healthy app. */
export async function unreadConnections(appPort: number): Promise<UnreadConnections> {
  // A kernel without IPv6 lacks the second file.
  const tables = ['tcp', 'tcp6'].map((name) => readFile(`/proc/net/${name}`, 'latin1').catch(() => ''));
  return parseUnread((await Promise.all(tables)).join('\n'), appPort);
}
