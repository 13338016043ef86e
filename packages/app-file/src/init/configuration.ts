/** Reads the files in which a service may name the services that it calls. */
import { readdir, readFile, stat } from 'node:fs/promises';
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
  return await Promise.all([...envFiles, ...found.flat()].map((path) => readText(path).catch(() => '')));
}

async function proxyFiles(path: string, depth: number): Promise<string[]> {
  const names = depth > 0 ? await readdir(path).catch(() => undefined) : undefined;
  if (!names) return PROXY_FILE.test(basename(path)) ? [path] : [];
  const found = names.slice(0, ENTRIES_MAX).map((name) => proxyFiles(join(path, name), depth - 1));
  return (await Promise.all(found)).flat();
}

async function readText(path: string): Promise<string> {
  const found = await stat(path);
  if (!found.isFile() || found.size > BYTES_MAX) return '';
  return decodeText(await readFile(path), path).replace(/(^|[ \t])#.*/gm, '');
}
