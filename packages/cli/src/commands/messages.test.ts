import { CliError, msg, suggest } from '@rollcall/deploy';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { report } from '../cli.ts';
import { TerminalProgress } from '../output/terminal-progress.ts';
import { COMMAND } from '../output/text.ts';
import { Suggestions } from '../parser/suggestions.ts';
import { recordingHost } from './test-host.ts';

it('completes a suggestion, but not the quoted text before it', () => {
  const unit = fc.constantFrom('`rollcall ps`', '\n  rollcall up\n', 'rollcall', ' ', 'x', '$&');
  fc.assert(
    fc.property(fc.string({ unit }), (quoted) => {
      expect(new Suggestions(['up', '-c', 'blue']).render(msg`${quoted}\nSee ${suggest('ps')}.`)).toBe(
        `${quoted}\nSee \`${COMMAND} ps --cluster blue\`.`,
      );
    }),
  );
});

it('prints quoted text unchanged in progress lines and in every part of an error', () => {
  const text = 'run `rollcall ps`';
  const host = recordingHost();
  const progress = new TerminalProgress(host.stderr);
  progress.note(text);
  progress.warn(text);
  progress.waiting(text);
  new TerminalProgress({ ...host.stderr, isTTY: true }).waiting(text);
  report(new CliError('NOT_READY', text, { advice: [text, `  ${text}`] }), ['up', '-c', 'blue'], host);
  expect(host.text().match(/run `rollcall ps`/g)).toHaveLength(7);
});
