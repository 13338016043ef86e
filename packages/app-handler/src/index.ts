import { backendRole } from '@rollcall/backend';
import { oneOf, parsed } from '@rollcall/handler';
import { defineService } from '@rollcall/supervision';
import { healthProbe, readHealthCommand } from './health-command.ts';

/** `rollcall wrap` records the original image's command and HEALTHCHECK in these two files. */
const COMMAND_FILE = '/opt/rollcall/app/command';
const health = readHealthCommand('/opt/rollcall/app/health.json');

const command = parsed<string | undefined>({
  name: 'ROLLCALL_COMMAND',
  about: "The app's command line, run without a shell; in a wrapped image, defaults to the image's command",
  fallback: undefined,
  allowed: 'a command line',
  parse: (text) => (/\r(?:\n|$)/.test(text) ? undefined : text),
  plain: '[A-Za-z0-9/._-][ -~]*',
});

/** Read by init (images/runtime/build/entrypoint.c). */
const entrypoint = {
  ...oneOf({
    name: 'ROLLCALL_ENTRYPOINT',
    about: "Whether a wrapped image's ENTRYPOINT may precede ROLLCALL_COMMAND",
    words: ['auto', 'off'],
    fallback: 'auto',
  }),
  verbatim: true,
};

const PORT = 8080;

const app = defineService({
  name: 'app',
  command: { variable: command.name, file: COMMAND_FILE, default: [] },
  restart: { backoff: { deaths: 5, withinSeconds: 20, forSeconds: 10 } },
  port: { variable: 'ROLLCALL_PORT', default: PORT },
  log: 'app',
});

/** The role of a node that runs an existing image's app, unmodified. */
export default backendRole({
  name: 'app',
  port: PORT,
  mayBeWorker: true,
  job: app.name,
  check: 'tcp',
  services: [app],
  variables: { command, entrypoint },
  ...(health && { probe: healthProbe(health) }),
});
