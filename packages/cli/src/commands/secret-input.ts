/** Reads secrets without putting them on a command line or a screen. */

import { spawn } from 'node:child_process';
import { on, once } from 'node:events';
import { createReadStream } from 'node:fs';
import { addAbortSignal, type Readable } from 'node:stream';
import { ReadStream } from 'node:tty';
import { stripVTControlCharacters } from 'node:util';
import { EnvEntries, writePrivateFile } from '@rollcall/app-file/internal';
import { CliError } from '@rollcall/deploy';
import { decodeText } from '@rollcall/templating/files';
import type { CommandHost } from './command.ts';

const BYTES_MAX = 1024 * 1024;
const PASTE_GAP_MS = 300;
const [CTRL_C, CTRL_D, CTRL_U] = '\x03\x04\x15';

/** Prompts on a terminal, or reads stdin. A single line loses its line ending. */
export async function readSecret(prompt: string, host: CommandHost): Promise<string> {
  const { stdin, signal } = host;
  const text =
    stdin instanceof ReadStream
      ? await readHidden(prompt, stdin, host)
      : stdin && (await readText(addAbortSignal(signal, stdin), 'stdin'));
  return (text ?? '').replace(/^([^\n]*)\n$/, '$1');
}

/** A line ending completes the input only if nothing follows it, because a paste may have several lines. */
async function readHidden(
  prompt: string,
  terminal: ReadStream,
  { progress, signal }: CommandHost,
): Promise<string> {
  terminal.setRawMode(true).setEncoding('utf8');
  progress.print(`${prompt}: `);
  let typed: string[] = [];
  let quiet: NodeJS.Timeout | undefined;
  try {
    for await (const [chunk] of on(terminal.resume(), 'data', { signal, close: ['pause'] })) {
      clearTimeout(quiet);
      // The cursor cannot move, so arrow keys are dropped.
      for (const character of stripVTControlCharacters(chunk).replace(/\r\n?/g, '\n')) {
        if (character === CTRL_C || character === CTRL_D)
          throw new CliError('INTERRUPTED', 'interrupted; nothing was changed');
        if (character === CTRL_U) typed = [];
        else if (character === '\x7f' || character === '\b') typed.pop();
        else typed.push(character);
      }
      if (typed.at(-1) === '\n') quiet = setTimeout(() => terminal.pause(), PASTE_GAP_MS);
    }
    return typed.join('');
  } finally {
    terminal.setRawMode(false).pause();
    progress.print('\n');
  }
}

/** @throws CliError `FILE_UNFIT` */
export async function readEntries(path: string, title: string): Promise<EnvEntries> {
  return EnvEntries.parse(await readText(createReadStream(path), title), title);
}

async function readText(input: Readable, title: string): Promise<string> {
  try {
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of input) {
      bytes += chunk.length;
      if (bytes > BYTES_MAX) throw new Error('it exceeds 1 MiB');
      chunks.push(Buffer.from(chunk));
    }
    return decodeText(Buffer.concat(chunks), title);
  } catch (cause) {
    throw new CliError('FILE_UNFIT', `${title} cannot be read: ${(cause as Error).message}`, { cause });
  }
}

/** On a terminal, the editor opens again until the text is valid. @throws CliError `FILE_UNFIT` */
export async function editEntries(text: string, host: CommandHost): Promise<EnvEntries> {
  const path = writePrivateFile('env', text);
  const editor = process.env['VISUAL'] || process.env['EDITOR'] || 'vi';
  for (;;) {
    const [code] = await once(spawn('sh', ['-c', `${editor} "$0"`, path], { stdio: 'inherit' }), 'exit');
    if (code !== 0)
      throw new CliError('FILE_UNFIT', `\`${editor}\` failed, so nothing was changed`, {
        advice: 'Choose an editor with EDITOR.',
      });
    try {
      return await readEntries(path, 'the edited file');
    } catch (error) {
      if (!(host.stdin instanceof ReadStream)) throw error;
      await readSecret(
        `${(error as Error).message}. Press Enter to correct it, or Ctrl-C to discard it`,
        host,
      );
    }
  }
}
