import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseSshTarget } from './command.ts';
import { disconnection } from './failure.ts';

it('reads back every part of an ssh:// address', () => {
  const optional = (part: fc.Arbitrary<string>) => fc.option(part, { nil: '' });
  const targets = fc.record({
    host: fc.oneof(fc.domain(), fc.ipV4(), fc.stringMatching(/^fd00::[1-9a-f]{1,4}$/)),
    user: fc.string(),
    port: optional(fc.integer({ min: 1, max: 65_535 }).map(String)),
    socket: optional(fc.stringMatching(/^(\/[a-z é%#?]{1,8}){1,3}$/)),
  });
  const property = fc.property(targets, (target) => {
    const { host, user, port, socket } = target;
    const address = `${host.includes(':') ? `[${host}]` : host}${port && `:${port}`}`;
    const path = socket.split('/').map(encodeURIComponent).join('/');
    expect(
      parseSshTarget(new URL(`ssh://${user && `${encodeURIComponent(user)}@`}${address}${path}`)),
    ).toEqual(target);
  });
  fc.assert(property);
});

it('reports the last line of stderr, without colours or blank lines', () => {
  const line = fc.stringMatching(/^[A-Z][\w :@]*$/);
  const property = fc.property(fc.array(line), fc.constantFrom('\n', '\r\n', '\n \n'), (lines, end) => {
    const stderr = lines.map((text) => `\x1b[31m${text}.\x1b[0m${end}`).join('');
    expect(disconnection(stderr, 'no output').message).toBe(lines.at(-1) ?? 'no output');
  });
  fc.assert(property);
});
