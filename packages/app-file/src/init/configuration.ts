/** Reads the files in which a service may name the services that it calls. */
import { readFileSync, statSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { decodeText } from '@rollcall/templating/files';

const PROXY_FILE = /Caddyfile|^(conf|default)$|\.(conf|cfg|vcl|template|tmpl|tpl)$/;
/** A mounted directory may be the whole project, so the search is shallow. */
const DEPTH_MAX = 2;
const ENTRIES_MAX = 100;
const BYTES_MAX = 256 * 1024;

/**
 * Returns the texts without their comments. It skips what cannot be read.
 *
 * @param proxyPaths the files and directories that a reverse proxy mounts or copies
 */
export async function readConfiguration(
  envFiles: readonly string[],
  proxyPaths: readonly string[],
): Promise<string[]> {
  const found = await Promise.all(proxyPaths.map((path) => proxyFiles(path, DEPTH_MAX)));
  return [...envFiles, ...found.flat()].map((path) => withoutComments(readSmallText(path)));
}

async function proxyFiles(path: string, depth: number): Promise<string[]> {
  const names = depth > 0 ? await readdir(path).catch(() => undefined) : undefined;
  if (!names) return PROXY_FILE.test(basename(path)) ? [path] : [];
  const found = names.slice(0, ENTRIES_MAX).map((name) => proxyFiles(join(path, name), depth - 1));
  return (await Promise.all(found)).flat();
}

/** Empty for what is not a small text file. */
export function readSmallText(path: string): string {
  try {
    const found = statSync(path);
    return found.isFile() && found.size <= BYTES_MAX ? decodeText(readFileSync(path), path) : '';
  } catch {
    return '';
  }
}

export function withoutComments(text: string): string {
  return text.replaceAll('\r', '').replace(/^[ \t]*(#|\/\/).*|[ \t]#.*/gm, '');
}
