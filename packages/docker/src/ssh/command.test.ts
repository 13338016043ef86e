import { execFileSync } from 'node:child_process';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { destinationArguments, dialArguments, parseSshTarget } from './command.ts';

it.each([
  ['ssh://prod', ['--', 'prod']],
  ['ssh://me%40corp@prod:2222/', ['-l', 'me@corp', '-p', '2222', '--', 'prod']],
  ['ssh://[::1]:22', ['-p', '22', '--', '::1']],
  ['ssh://-v', ['--', '-v']],
])('%s becomes the arguments %j', (host, expected) => {
  expect(destinationArguments(parseSshTarget(new URL(host)))).toEqual(expected);
});

it('passes any socket path through the remote shell as one word', () => {
  const property = fc.property(fc.string(), (name) => {
    const target = parseSshTarget(new URL(`ssh://prod/run/x${encodeURIComponent(name)}`));
    const words = dialArguments(target, []);
    const quoted = words[words.lastIndexOf('--host') + 1];
    expect(execFileSync('sh', ['-c', `printf %s ${quoted}`], { encoding: 'utf8' })).toBe(
      `unix:///run/x${name}`,
    );
  });
  fc.assert(property, { numRuns: 50 });
});

it('rejects a password without repeating it, and an invalid escape', () => {
  expect(() => parseSshTarget(new URL('ssh://me:secret@prod'))).toThrow(
    /^the address of the engine at prod contains a password$/,
  );
  expect(() => parseSshTarget(new URL('ssh://100%@prod'))).toThrow('is not a valid engine address');
});
