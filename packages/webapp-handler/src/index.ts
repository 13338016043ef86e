import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { backendRole } from '@rollcall/backend';
import { parsed } from '@rollcall/handler';
import { defineService } from '@rollcall/supervision';

const DIRECTORY = '/app';

const command = parsed<string | undefined>({
  name: 'ROLLCALL_COMMAND',
  about: "The app's command line, run in /app without a shell; defaults to the demo app",
  fallback: undefined,
  allowed: 'a command line',
  parse: (text) => (isOneWord(text) || /\r(?:\n|$)/.test(text) ? undefined : text),
  plain: '[A-Za-z0-9/._-][ -~]*',
});

/** Whether the whole line is in quotes, as in an env file: it would be the name of a single program. */
function isOneWord(line: string): boolean {
  const [, double, single] = /^\s*(?:"([^"]*)"|'([^']*)')\s*$/.exec(line) ?? [];
  const word = double ?? single ?? '';
  return word.trim().includes(' ') && !existsSync(resolve(DIRECTORY, word));
}

const PORT = 3000;

const app = defineService({
  name: 'app',
  command: { variable: command.name, default: ['/usr/bin/node', '/opt/rollcall/demo/server.js'] },
  directory: DIRECTORY,
  restart: { backoff: { deaths: 5, withinSeconds: 20, forSeconds: 10 } },
  port: { variable: 'ROLLCALL_PORT', default: PORT },
  log: 'app',
});

/** The role of a web node: a custom app, or the demo. */
export default backendRole({
  name: 'webapp',
  port: PORT,
  mayBeWorker: true,
  job: app.name,
  check: '/',
  services: [app],
  variables: { command },
});
