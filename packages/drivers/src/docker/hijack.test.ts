import { Duplex } from 'node:stream';
import { SshError } from '@rollcall/docker';
import { expect, it } from 'vitest';
import { streamsOf } from './hijack.ts';

const FRAME = Buffer.from([1, 0, 0, 0, 0, 0, 0, 3, ...Buffer.from('row')]);
const RESET = Object.assign(new Error('read ECONNRESET'), { code: 'ECONNRESET' });
const DIAL_STDIO = new SshError(
  'error while Copy (stdin to stream): write unix @->/run/docker.sock: write: broken pipe',
  [],
);

/** Reads the output of a connection that delivers some bytes and then closes, by default with a reset. */
async function read({ bytes = FRAME, error = RESET as Error | null, hasInput = true, isRunning = false }) {
  const socket = new Duplex({ read: () => undefined, write: (_, __, done) => done() });
  const { stdin, output } = streamsOf(socket, false, async () => isRunning);
  if (hasInput) stdin.write('unread');
  socket.push(bytes);
  if (error) socket.destroy(error);
  else socket.push(null);
  let text = '';
  for await (const frame of output) text += frame.bytes;
  return text;
}

it.each([
  ['directly', RESET],
  ['over SSH', DIAL_STDIO],
])('the output of a command that left input unread closes normally, %s', async (_, error) => {
  expect(await read({ error })).toBe('row');
});

it.each([
  ['a reset within a frame', { bytes: FRAME.subarray(0, 10) }, 'before the output was complete'],
  ['an end within a header', { bytes: FRAME.subarray(0, 4), error: null }, 'before the output was complete'],
  ['a reset without input', { hasInput: false }, 'ECONNRESET'],
  ['a reset while the command runs', { isRunning: true }, 'ECONNRESET'],
  [
    'a lost SSH connection',
    { error: new SshError('client_loop: send disconnect: Broken pipe', []) },
    'disconnect',
  ],
])('%s is an error', async (_, connection, message) => {
  await expect(read(connection)).rejects.toThrow(message);
});
