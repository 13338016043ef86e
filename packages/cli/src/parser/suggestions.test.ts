import { CliError, commandLine, msg, suggest } from '@rollcall/deploy';
import { expect, it } from 'vitest';
import { report } from '../cli.ts';
import type { CommandHost } from '../commands/command.ts';
import { findCommand } from '../commands/index.ts';
import { recordingHost } from '../commands/test-host.ts';
import { COMMAND } from '../output/text.ts';
import { runCommand } from './run.ts';
import { Suggestions } from './suggestions.ts';

const ADVICE = 'See `rollcall ps`.';
const SUGGESTION = msg`See ${suggest('ps')}.`;

it.each([
  ['deploy', 'rollback', 'rollback'],
  ['deploy -f a.yaml --file=b.yaml -c 007', 'logs s1', 'logs s1 --cluster 007 --file a.yaml --file b.yaml'],
  ['logs -f web -c rollcall', 'ps', 'ps --cluster rollcall'],
  ['exec web -- sh -c true', 'ps', 'ps'],
  ['stop -c blue', 'down', 'down --cluster blue'],
  ['ps -c blue', 'exec ha -- sh -c true > out', 'exec ha --cluster blue -- sh -c true > out'],
  ['ps -c blue -f a.yaml', 'up -c green', 'up -c green --file a.yaml'],
  ['ps -f a.yaml', 'logs -f', 'logs -f --file a.yaml'],
  ['deploy --profile web --env-file a.env', 'rollback', 'rollback --profile web --env-file a.env'],
  ['deploy --env-file a.env', 'up', 'up'],
  ['up --env-file a.env', 'ps', 'ps'],
  ['ps -c blue -f a.yaml', 'init', 'init --file a.yaml'],
  ['ps -c blue -f a.yaml', 'images load FILE', 'images load FILE'],
  ['ps -c blue', 'ps --help', 'ps --help'],
  ['ps -f $&.yaml', 'deploy', "deploy --file '$&.yaml'"],
])('after `%s`, `%s` is suggested as `%s`', (line, suggested, expected) => {
  const text = new Suggestions(line.split(' ')).render(
    msg`${suggest(suggested)}:\n  ${commandLine(suggested)}\n`,
  );
  expect(text).toBe(`\`${COMMAND} ${expected}\`:\n  ${COMMAND} ${expected}\n`);
});

it('selects a project that Compose manages by its name', () => {
  const suggestions = new Suggestions(['deploy', '--compose', '-f', 'a.yaml']);
  suggestions.useComposeProject('shop');
  expect(suggestions.render(msg`${suggest('ps')}, ${suggest('deploy --compose')}`)).toBe(
    `\`${COMMAND} ps --cluster shop\`, \`${COMMAND} deploy --compose --file a.yaml\``,
  );
});

async function captureOutput(words: string[], print: (host: CommandHost) => unknown): Promise<string> {
  const host = recordingHost();
  const command = {
    ...(findCommand(words[0]) ?? expect.unreachable()),
    run: async (_: unknown, own: CommandHost) => void print(own),
  };
  await runCommand({ command, values: {} }, host, new Suggestions(words));
  return host.text();
}

it('completes suggestions in results, notices and warnings', async () => {
  const text = await captureOutput(['deploy', '-c', 'blue'], ({ print, render, stderr, progress }) => {
    print(SUGGESTION);
    stderr.write(render(SUGGESTION));
    progress.warn(SUGGESTION);
  });
  expect(text.match(/ps --cluster blue`/g)).toHaveLength(3);
});

it('keeps JSON valid', async () => {
  const text = await captureOutput(['ps', '-f', `Al's "a".yaml`], (host) => host.printJson([SUGGESTION]));
  expect(JSON.parse(text)).toEqual([`See \`${COMMAND} ps --file 'Al'\\''s "a".yaml'\`.`]);
});

it.each(['logs', 'run', 'exec', 'render'])('does not rewrite the output of `%s`', async (name) => {
  expect(await captureOutput([name, '-c', 'blue'], ({ stdout }) => stdout.write(ADVICE))).toBe(ADVICE);
});

it('does not rewrite the output of a job', async () => {
  expect(await captureOutput(['deploy', '-c', 'blue'], ({ progress }) => progress.print(ADVICE))).toBe(
    ADVICE,
  );
});

it("completes an error's advice, but not the log that it quotes", () => {
  const host = recordingHost();
  report(
    new CliError('NODE_DOWN', 's1 exited', { advice: [`  ${ADVICE}`, SUGGESTION] }),
    ['up', '-c', 'blue'],
    host,
  );
  expect(host.text()).toContain(`    ${ADVICE}\n  See \`${COMMAND} ps --cluster blue\`.`);
});
