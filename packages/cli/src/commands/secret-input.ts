/** Reads secrets without putting them on a command line or a screen. */

import { isUtf8 } from 'node:buffer';
import { spawn } from 'node:child_process';
import { on, once } from 'node:events';
import { createReadStream } from 'node:fs';
import { addAbortSignal, type Readable } from 'node:stream';
import { ReadStream } from 'node:tty';
import { stripVTControlCharacters } from 'node:util';
import { EnvEntries, keepDollarSigns, writePrivateFile } from '@rollcall/app-file/internal';
import { CliError } from '@rollcall/deploy';
import { decodeText } from '@rollcall/templating/files';
import type { CommandHost } from './command.ts';

const BYTES_MAX = 1024 * 1024;
const PASTE_GAP_MS = 300;
const TERMINAL_EDITOR = /^\S*\b(n?vim?|nano|pico|micro|hx|ed|editor)( |$)/;
const [CTRL_C, CTRL_D, CTRL_U] = '\x03\x04\x15';

/** Prompts on a terminal, or reads stdin. A single line loses its line ending, and several keep theirs. */
export async function readSecret(prompt: string, host: CommandHost): Promise<string> {
  const { stdin, signal } = host;
  const text =
    stdin instanceof ReadStream
      ? await readHidden(prompt, stdin, host)
      : stdin && (await readText(addAbortSignal(signal, stdin), 'stdin', decodeValue));
  return (text ?? '').replace(/^([^\n]*?)\r?\n$/, '$1');
}

/** Unlike `decodeText`, it keeps the line endings, and takes bytes for UTF-16 only after a byte-order mark. */
function decodeValue(bytes: Buffer): string {
  const encoding = { fffe: 'utf-16le', feff: 'utf-16be' }[bytes.toString('hex', 0, 2)];
  if (encoding || isUtf8(bytes)) {
    const text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
    if (!text.includes('\0')) return text;
  }
  throw new Error('it is not text in UTF-8. Encode a binary value with base64');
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

/** @param stored the decrypted text that the entries change @throws CliError `FILE_UNFIT` */
export async function readEntries(
  path: string,
  title: string,
  stored: string,
  { progress }: CommandHost,
): Promise<EnvEntries> {
  const { text, warnings } = keepDollarSigns(
    await readText(createReadStream(path), title, decodeText),
    stored,
  );
  const entries = EnvEntries.parse(text, title);
  for (const warning of warnings) progress.warn(warning);
  return entries;
}

async function readText(input: Readable, title: string, decode: typeof decodeText): Promise<string> {
  try {
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of input) {
      bytes += chunk.length;
      if (bytes > BYTES_MAX) throw new Error('it exceeds 1 MiB');
      chunks.push(Buffer.from(chunk));
    }
    return decode(Buffer.concat(chunks), title);
  } catch (cause) {
    throw new CliError('FILE_UNFIT', `${title} cannot be read: ${(cause as Error).message}`, { cause });
  }
}

/** On a terminal, the editor opens again until the text is valid. @throws CliError `FILE_UNFIT` */
export async function editEntries(text: string, host: CommandHost): Promise<EnvEntries> {
  const path = writePrivateFile('env', text);
  const variable = process.env['VISUAL'] ? 'VISUAL' : 'EDITOR';
  const editor = process.env[variable] || 'vi';
  for (;;) {
    const [code] = await once(spawn('sh', ['-c', `${editor} "$0"`, path], { stdio: 'inherit' }), 'exit');
    if (code !== 0)
      throw new CliError('FILE_UNFIT', `\`${editor}\` failed, so nothing was changed`, {
        advice: `Choose an editor with ${variable}.`,
      });
    try {
      const entries = await readEntries(path, 'the edited file', text, host);
      if (entries.text === text && !TERMINAL_EDITOR.test(editor) && !/ (--wait|-w)\b/.test(editor))
        host.progress.warn(
          `\`${editor}\` exited without a change. If its window is still open, it does not wait, and what you save there is lost. Set ${variable} to a command that waits, such as \`code --wait\`.`,
        );
      return entries;
    } catch (error) {
      if (!(host.stdin instanceof ReadStream)) throw error;
      await readSecret(
        `${(error as Error).message}. Press Enter to correct it, or Ctrl-C to discard it`,
        host,
      );
    }
  }
}
