import { readFileSync } from 'node:fs';

/** The glob pattern that matches only this path. */
export const literal = (path: string) => path.replace(/[\\*?[]/g, '\\$&');

export function mountPointsBelow(directory: string): string[] {
  return readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .map((line) => line.split(' ')[1]?.replaceAll('\\040', ' ') ?? '')
    .filter((path) => path.startsWith(`${directory}/`));
}
