import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

/** npx installs packages here. Its package.json records the package as the user typed it. */
const NPX_DIRECTORY = /^.*[\\/]_npx[\\/][^\\/]+(?=[\\/])/;
const PROGRAM = 'node_modules/.bin/rollcall';

/**
 * Returns the command that runs this program. Under npm it is not on the PATH, and may need its package name.
 * Outside a project that has it, `npx rollcall` would run whichever package has that name in the registry.
 *
 * @param file the path of this program
 */
export function commandName(environment: NodeJS.ProcessEnv, file: string, cwd = '.'): string {
  if (!environment['npm_execpath']) return 'rollcall';
  const [directory] = NPX_DIRECTORY.exec(file) ?? [];
  if (directory === undefined) return isInstalledFor(resolve(cwd)) ? 'npx rollcall' : 'rollcall';
  try {
    const { _npx } = JSON.parse(readFileSync(`${directory}/package.json`, 'utf8'));
    return `npx ${_npx.packages[0]}`;
  } catch {
    return join(directory, PROGRAM);
  }
}

function isInstalledFor(directory: string): boolean {
  const parent = dirname(directory);
  return existsSync(join(directory, PROGRAM)) || (parent !== directory && isInstalledFor(parent));
}
