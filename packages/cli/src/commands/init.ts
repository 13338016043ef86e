import { relative } from 'node:path';
import { engineHost, initAppFile, recordMounts, remainingProblems } from '@rollcall/app-file';
import { readDowntimes } from '@rollcall/app-file/internal';
import { CliError, joinText, msg, NO_PORT, suggest } from '@rollcall/deploy';
import * as v from 'valibot';
import { clusterOptions, routes, target } from '../options/common-options.ts';
import { onOrOff, single } from '../options/options.ts';
import { createPaint, list, table } from '../output/text.ts';
import { defineCommand } from './command.ts';
import { offer } from './confirm.ts';

export const init = defineCommand({
  usage: 'init',
  summary: 'Create compose.yaml, or prepare an existing Compose file for Rollcall',
  details: [
    'Without a Compose file, the command writes one for the Dockerfile in the current directory. For Rails, Django, Laravel, ' +
      'Next.js, SvelteKit and FastAPI, it adds the volumes, the health check and the migration, and lists the secrets.',
    'In an existing file, it adds x-rollcall to the main service, to the apps behind its proxy, and to those with a `build`. ' +
      'Databases, jobs, schedulers, a proxy with its own TLS and anything in doubt remain plain containers. The ' +
      'file still works with `docker compose up`. Run the command again to change a value.',
    'With --host, only the main service is public, over IPv4 and IPv6. The ports of other plain containers move to ' +
      '127.0.0.1, also in override and included files, and the app gets `protect: true`.',
  ],
  options: {
    host: single({
      description: 'Server to deploy to',
      placeholder: 'USER@HOST',
      defaultText: 'the engine that `docker` uses',
      allowed: 'USER@HOST, or an address such as ssh://deploy@example.com:2222',
      read: (text) => (v.is(engineHost, text) && v.parse(engineHost, text)) || undefined,
    }),
    https: onOrOff({ description: 'Serve all hosts over HTTPS, with automatic certificates' }),
    service: target({
      description: 'Main service, to which --route and --port apply',
      defaultText: 'the one that publishes a web port',
    }),
    route: { ...routes, defaultText: '/' },
    port: single({
      description: `Port that the app listens on, or ${NO_PORT} for a worker`,
      placeholder: 'PORT',
      defaultText: "from `ports`, `expose` or the Dockerfile's EXPOSE",
      allowed: `a port from 1 to 65535, or ${NO_PORT}`,
      read: (text) =>
        text === NO_PORT || (/^[1-9]\d*$/.test(text) && Number(text) <= 65_535) ? text : undefined,
    }),
    file: { ...clusterOptions.file, description: 'Compose file; x-rollcall is added to the first one' },
    profile: { ...clusterOptions.profile, description: 'Also prepare the services of a Compose profile' },
    'env-file': {
      ...clusterOptions['env-file'],
      description: 'File with the variables that `deploy` will use',
    },
  },
  examples: [
    ['Deploy to the local engine', 'rollcall init'],
    ['Deploy to a server, with HTTPS', 'rollcall init --host deploy@example.com --route example.com --https'],
  ],
  locks: false,
  async run(values, host) {
    const { directory = process.cwd(), stdout, progress } = host;
    if (values.route && values.port === NO_PORT) {
      throw new CliError(
        'USAGE',
        `--route cannot be used with --port ${NO_PORT}: a worker serves no requests`,
      );
    }
    const options = {
      ...values,
      route: values.route?.join(', '),
      offer: (question: string) => offer(question, host),
    };
    const completed = await initAppFile(directory, options);
    const {
      path,
      isNew,
      edits,
      notes,
      warnings,
      tasks = [],
      isPrivate,
    } = await recordMounts(completed, values, host);
    const file = relative(directory, path);
    if (edits.length === 0) stdout.write(`${file} needs no changes\n`);
    for (const edit of edits) {
      const headline = `${(edit.isNew ?? isNew) ? 'Created' : 'Updated'} ${relative(directory, edit.path)}:`;
      stdout.write([headline, ...edit.changes.map((change) => `  ${change}`), ''].join('\n'));
    }
    host.print(list('Notes:', notes, createPaint(stdout)));
    for (const warning of warnings) progress.warn(warning);
    const found = await remainingProblems(values, isPrivate, host);
    const missing = /required variable (\w+)/.exec(host.render(joinText(found, ' ')))?.[1];
    // Compose cannot read the file until a secret is set, which a task already explains.
    const problems = missing && host.render(joinText(tasks, ' ')).includes(missing) ? [] : found;
    host.print(list('Fix these problems before you deploy:', [...tasks, ...problems], createPaint(stdout)));
    stdout.write(downtimeText(await readDowntimes(directory, options)));
    host.print(msg`Next, review ${file} and run ${suggest('deploy')}.\n`);
  },
});

function downtimeText(downtimes: Awaited<ReturnType<typeof readDowntimes>>): string {
  const rows = downtimes.map(({ service, runsAs, effect }) => [service, runsAs, effect]);
  const hint = downtimes.some(({ runsAs, effect }) => runsAs === 'nodes' && effect !== 'none')
    ? 'If two nodes can share their volumes, set deploy.update_config.order to start-first, and nothing waits.\n'
    : '';
  return `\n${table(['SERVICE', 'RUNS AS', 'DOWNTIME WHEN IT CHANGES'], rows)}${hint}\n`;
}
