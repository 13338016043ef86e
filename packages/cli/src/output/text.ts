/** Formatting helpers for terminal output. */

import { fileURLToPath } from 'node:url';
import { styleText } from 'node:util';
import { joinText, msg, suggest, type Text } from '@rollcall/deploy';
import { commandName } from './command-name.ts';
import type { Output } from './stream.ts';

export type Color = 'green' | 'yellow' | 'red' | 'gray' | 'bold' | 'cyan' | 'magenta' | 'blue';

/** Colors a text if the output is a terminal that supports colors. */
export type Paint = (color: Color, text: string) => string;

export function createPaint(output: Output): Paint {
  const hasColors = output.isTTY === true && output.hasColors?.() === true;
  return (color, text) => (hasColors ? styleText(color, text) : text);
}

/** The command with which the user runs this program, such as `npx rollcall`. */
export const COMMAND = commandName(process.env, fileURLToPath(import.meta.url));

/** Lines under a heading; empty when there are none. */
export function list(heading: string, lines: readonly Text[], paint: Paint): Text {
  if (lines.length === 0) return '';
  return msg`${paint('yellow', heading)}\n${joinText(lines.map((line) => msg`  ${line}\n`))}`;
}

/** Aligns cells under their headings, with two spaces between columns. */
export function table(headings: readonly string[], rows: readonly (readonly string[])[]): string {
  const all = [headings, ...rows];
  const widths = headings.map((_, column) => Math.max(...all.map((row) => width(row[column] ?? ''))));
  const lines = all.map((row) =>
    widths
      .map((most, column) => {
        const cell = row[column] ?? '';
        return cell + ' '.repeat(most - width(cell));
      })
      .join('  ')
      .trimEnd(),
  );
  return `${lines.join('\n')}\n`;
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: an escape sequence begins with one.
const COLOR = /\u001b\[[0-9;]*m/g;

function width(cell: string): number {
  return [...cell.replaceAll(COLOR, '')].length;
}

/** A duration in its largest unit: `12 s`, `3 min`, `5 h`, `9 d`. */
export function age(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 86_400) return `${Math.floor(seconds / 3600)} h`;
  return `${Math.floor(seconds / 86_400)} d`;
}

/** Keeps the text about a cluster readable when it has thousands of hosts. */
export const ROWS_MAX = 20;
export const FULL_LIST_HINT = msg`(${suggest('ps --json')} lists all)`;

/** Returns a line that counts the rows beyond `ROWS_MAX`, if there are any. */
export function omittedRows({ length }: readonly unknown[]): Text[] {
  return length > ROWS_MAX ? [msg`and ${length - ROWS_MAX} more ${FULL_LIST_HINT}`] : [];
}
