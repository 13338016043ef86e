import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Balancer, NodeOptions } from '@rollcall/testkit';
import { TOOL } from '../places.ts';

/** Returns options that copy in the `naive` directory, and run a command instead of the image's s6 services. */
export async function naively(
  cmd: readonly string[],
  env: Record<string, string> = {},
): Promise<NodeOptions> {
  const files: Record<string, { content: Buffer; mode: number }> = {};
  for (const entry of await readdir(join(TOOL, 'naive'), { withFileTypes: true, recursive: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile()) files[path.slice(TOOL.length)] = { content: await readFile(path), mode: 0o755 };
  }
  return { cmd, env, files, user: '0', healthCheck: 'never' };
}

export const naiveBalancer = (handler: 'follow-members' | 'follow-last-event'): Promise<NodeOptions> =>
  naively(['s6-svscan', '/naive/balancer'], { NAIVE_HANDLER: handler });

export const naiveNode = (): Promise<NodeOptions> => naively(['s6-svscan', '/naive/web']);

export async function naiveConfig(ha: Balancer): Promise<string> {
  return (await ha.container.readFile('/naive/haproxy.cfg')) ?? '';
}

/** Returns the sorted server names in a haproxy.cfg. */
export function serversIn(config: string): string[] {
  return [...config.matchAll(/^ {2}server (\S+)/gm)].map(([, name = '']) => name).sort();
}
