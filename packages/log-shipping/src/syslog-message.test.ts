import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseCollector } from './settings.ts';
import { syslogFrames } from './syslog-message.ts';

const frames = (text: string, framing: 'octet-counting' | 'newline', number = 1) =>
  syslogFrames({ at: 0, service: 'app', text: Buffer.from(text) }, number, 's1', framing).toString();
const frame = (text: string, number = 1) => frames(text, 'octet-counting', number);

it('a line becomes a message of RFC 5424 after its length in bytes', () => {
  const message = '<134>1 1970-01-01T00:00:00.000Z s1 app - - [meta sequenceId="7"] 5 €';
  expect(frame('app: 5 €', 7)).toBe(`${Buffer.byteLength(message)} ${message}`);
});

it("a user's app may begin a line with its own name", () => {
  const line = { at: 0, service: 'app', text: Buffer.from('app: 5'), isPlain: true };
  expect(syslogFrames(line, 1, 's1', 'newline').toString()).toMatch(/ app: 5\n$/);
});

it('with newline framing, only the newline at its end can end a message', () => {
  const header = '<134>1 1970-01-01T00:00:00.000Z s1 app - - [meta sequenceId="1"]';
  expect(frames('5 €', 'newline')).toBe(`${header} 5 €\n`);
  expect(frames('a\0b', 'newline')).toBe(`${header} a b\n`);
});

it.each([7_800, 8_100, 20_000])(
  'a line of %i bytes arrives whole, in messages that collectors take',
  (bytes) => {
    const text = `{"level":"error","msg":"${'€'.repeat(bytes / 3)}"}`;
    const messages = frames(text, 'newline', 7).trimEnd().split('\n');
    expect(Math.max(...messages.map((message) => Buffer.byteLength(message)))).toBeLessThanOrEqual(8000);
    const read = messages.map((message) =>
      /^<131>1 \S+ s1 app - (\S+) \[meta sequenceId="7"\] (.*)$/.exec(message),
    );
    expect(read.map((each) => each?.[2]).join('')).toBe(text);
    const parts = messages.length === 1 ? ['-'] : messages.map((_, at) => `${at + 1}/${messages.length}`);
    expect(read.map((each) => each?.[1])).toEqual(parts);
  },
);

it.each([
  ['{"level":"error"}', 131],
  ['app: {"level":60}', 130],
  ['{"level":"ERROR"}', 131],
  ['{"level":"Warning"}', 132],
  ['{"level":"loud"}', 134],
  ['{"level":"constructor"}', 134],
  ['{', 134],
  ['null', 134],
])('the line %s has the priority %i', (text, priority) => {
  expect(frame(text)).toContain(` <${priority}>1 `);
});

it('sequenceId starts at 1 again after its maximum', () => {
  expect(frame('', 2_147_483_648)).toContain('sequenceId="1"');
});

it.each([
  ['tcp://logs', 'logs', 514],
  ['tcp://logs.example.com:6514', 'logs.example.com', 6514],
  ['tcp://10.0.0.1:1', '10.0.0.1', 1],
  ['TCP://logs:514/', 'logs', 514],
  ['tcp://[fd00::1]:514', 'fd00::1', 514],
])('%s is a collector', (text, host, port) => {
  expect(parseCollector(text)).toEqual({ host, port });
});

it.each([
  'logs',
  'udp://logs',
  'tcp://',
  'tcp://logs:0',
  'tcp://logs:70000',
  'tcp://logs/x',
  'tcp://a b',
  'tcp://u:p@h',
])('%s is rejected as a collector', (text) => {
  expect(parseCollector(text)).toBeUndefined();
});

it('any line can be reassembled from its octet-counted messages, each valid UTF-8 of at most 8,000 bytes', () => {
  const lines = fc.tuple(fc.string({ unit: 'grapheme', minLength: 1 }), fc.integer({ min: 1, max: 2_000 }));
  let split = 0;
  fc.assert(
    fc.property(lines, ([unit, count]) => {
      const text = unit.repeat(count);
      let rest = syslogFrames(
        { at: 0, service: 'app', text: Buffer.from(text), isPlain: true },
        1,
        's1',
        'octet-counting',
      );
      const parts: string[] = [];
      while (rest.length > 0) {
        const start = rest.indexOf(' ') + 1;
        const length = Number(rest.toString('latin1', 0, start));
        expect(length).toBeLessThanOrEqual(8_000);
        parts.push(rest.toString('utf8', rest.indexOf('] ') + 2, start + length));
        rest = rest.subarray(start + length);
      }
      if (parts.length > 1) split += 1;
      expect(parts.join('')).toBe(text);
    }),
  );
  expect(split).toBeGreaterThan(20);
});

it('accepts a collector at any host if and only if its port is valid', () => {
  const ports = fc.oneof(fc.integer({ min: 1, max: 65_535 }), fc.constantFrom(0, 65_536, 100_000));
  fc.assert(
    fc.property(fc.oneof(fc.domain(), fc.ipV4(), fc.ipV6()), ports, (host, port) => {
      const url = `tcp://${host.includes(':') ? `[${host}]` : host}`;
      expect(parseCollector(url)).toEqual({ host, port: 514 });
      expect(parseCollector(`${url}:${port}`)).toEqual(
        port >= 1 && port <= 65_535 ? { host, port } : undefined,
      );
    }),
  );
});
