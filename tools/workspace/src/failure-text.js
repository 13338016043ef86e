import { stripVTControlCharacters } from 'node:util';

// Lines of a message to keep, as CI shows only the end of the output.
const FIRST_LINES = 4;
const LAST_LINES = 10;
const LINE_LENGTH = 1200;

/**
 * An error as vitest's reporters get it. That of a failed command has its output.
 *
 * @typedef {{ message?: string, stack?: string, stdout?: unknown, stderr?: unknown, cause?: unknown }} PlainError
 */

/**
 * @param {string} where
 * @param {readonly PlainError[]} errors
 * @returns {string} a few lines: where, the message, and the line in the test
 */
export function failureText(where, errors) {
  const lines = stripVTControlCharacters(errors.map(withCauses).join('\n')).split('\n');
  const isFrame = (/** @type {string} */ line) => /^\s+at /.test(line);
  const frames = lines.filter(isFrame);
  const frame = frames.find((line) => line.includes('.test.ts')) ?? frames[0];
  const words = shortened(lines.filter((line) => !isFrame(line) && line.trim() !== ''));
  return [`FAILED ${where}`, ...words.map((line) => `  ${clipped(line)}`), ...(frame ? [frame] : [])].join(
    '\n',
  );
}

/**
 * An error's stack or message and the output of its command, then the same for each cause.
 *
 * @param {unknown} error
 * @returns {string}
 */
function withCauses(error) {
  if (typeof error !== 'object' || error === null) return String(error);
  const { message = '', stack, stdout, stderr, cause } = /** @type {PlainError} */ (error);
  // Node includes stderr in the message, but not stdout.
  const printed = [stdout, message.includes(String(stderr)) ? '' : stderr].flatMap((text) =>
    typeof text === 'string' && text.trim() !== '' ? [text.trim()] : [],
  );
  const because = cause === undefined || cause === null ? [] : [`Caused by: ${withCauses(cause)}`];
  return [stack || message, ...printed, ...because].join('\n');
}

/** @param {readonly string[]} lines */
function shortened(lines) {
  if (lines.length <= FIRST_LINES + LAST_LINES + 1) return lines;
  return [...lines.slice(0, FIRST_LINES), '...', ...lines.slice(-LAST_LINES)];
}

/**
 * An assertion quotes a command's whole output on one line, and the cause is usually at its end.
 *
 * @param {string} line
 */
function clipped(line) {
  return line.length <= LINE_LENGTH
    ? line
    : `${line.slice(0, LINE_LENGTH / 4)}…${line.slice(1 - (3 * LINE_LENGTH) / 4)}`;
}
