/**
 * Makes the package `rollcall` of a clone. npm runs it for an install from a git address; in a clone it is
 * `npm run prepare`.
 */

import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';

const { npm_config_global_prefix: prefix = '', _PACOTE_NO_PREPARE_: isInstalling } = process.env;

// npm first installs what this needs, which is no time to run it, and then runs it.
if (!isInstalling) {
  undoGlobalInstall();
  if (!existsSync('node_modules/.bin/nx')) run('npm ci');
  run('npx nx run-many -t build -p "packages/*" @rollcall/engine @rollcall/image-builder');
  run('node tools/image-builder/dist/main.js installable');
}

/**
 * For `npm install --global` of a git address, npm 11 also installs globally what it should install into the clone:
 * nothing then, but a link to the clone, in place of the directory that it has made for the package.
 */
function undoGlobalInstall() {
  for (const modules of ['lib/node_modules', 'node_modules']) {
    const place = join(prefix, modules, 'rollcall');
    if (prefix === '' || !existsSync(place) || realpathSync(place) !== process.cwd()) continue;
    rmSync(place);
    mkdirSync(place);
  }
}

/**
 * Uses a shell, because npm and npx are batch files on Windows.
 *
 * @param {string} command valid for both sh and cmd.exe
 */
function run(command) {
  const env = { ...process.env, npm_config_global: 'false' };
  const { status } = spawnSync(command, { shell: true, env, stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
}
