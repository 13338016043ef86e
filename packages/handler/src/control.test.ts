import { generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, connect, type Server } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { controlMessage, listenForControl } from './control.ts';

const { publicKey, privateKey } = generateKeyPairSync('ed25519');
const ECHO = ['sh', '-c', 'read line; echo "$line"; exit 3'];
let server: Server;

beforeAll(async () => {
  server = await listenForControl('s1', publicKey.export({ format: 'jwk' }).x ?? '', 0);
});
afterAll(() => void server.close());

async function exchange(respond: (challenge: string) => string): Promise<unknown[]> {
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [challenge] = await once(socket, 'data');
  socket.write(respond(String(challenge).trim()));
  const received = await text(socket).catch(() => '');
  return received.split('\n').flatMap((line) => (line ? [JSON.parse(line)] : []));
}

function request(message: Buffer, command = ECHO, key: KeyObject = privateKey): string {
  return `${JSON.stringify({ command, signature: sign(null, message, key).toString('base64') })}\nhello\n`;
}

test('a signed command gets the rest of the data as its stdin, and reports its output and exit code', async () => {
  expect(await exchange((challenge) => request(controlMessage(challenge, 's1', ECHO)))).toEqual([
    { started: true },
    { stream: 'stdout', text: 'hello\n' },
    { exitCode: 3 },
  ]);
});

test('a missing program exits with 127', async () => {
  const events = await exchange((challenge) =>
    request(controlMessage(challenge, 's1', ['/absent']), ['/absent']),
  );
  expect(events.at(-1)).toEqual({ exitCode: 127 });
});

test.for<[string, (challenge: string) => string]>([
  [
    'another key',
    (each) => request(controlMessage(each, 's1', ECHO), ECHO, generateKeyPairSync('ed25519').privateKey),
  ],
  ['another connection', () => request(controlMessage('0'.repeat(32), 's1', ECHO))],
  ['another node', (each) => request(controlMessage(each, 's2', ECHO))],
  ['another command', (each) => request(controlMessage(each, 's1', ['true']))],
  ['an empty signature', () => '{"command":["true"],"signature":""}\n'],
  ['invalid JSON', () => 'GET / HTTP/1.1\r\n'],
  ['an endless line', () => 'x'.repeat(200_000)],
])('a request with %s runs nothing', async ([, respond]) => {
  expect(await exchange(respond)).toEqual([]);
});
