/**
 * Builds the `rollcall` package from a clone. npm runs this when it installs from a git URL. In a clone, use
 * `npm run prepare`.
 */

import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';

const { npm_config_global_prefix: prefix = '', _PACOTE_NO_PREPARE_: isInstalling } = process.env;

// npm also runs this script while it installs the clone's dependencies. Skip that run, because another
// follows.
if (!isInstalling) {
  undoGlobalInstall();
  if (!existsSync('node_modules/.bin/nx')) run('npm ci');
  run('npx nx run-many -t build -p "packages/*" @rollcall/engine @rollcall/image-builder');
  run('node tools/image-builder/dist/main.js installable');
}

/**
 * During `npm install --global` from a git URL, npm 11 also applies `--global` to the nested install in the
 * clone. That installs no dependencies, and replaces the package's directory with a link to the clone. This
 * restores the directory.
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
