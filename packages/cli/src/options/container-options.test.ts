import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  containerOptions,
  parseCapability,
  parseExtraHost,
  parseTmpfs,
  parseUlimit,
} from './container-options.ts';

describe('--add-host', () => {
  it('accepts any address in each spelling of Docker', () => {
    const address = fc.oneof(fc.ipV4(), fc.ipV6());
    const spelling = fc.tuple(fc.constantFrom(':', '='), fc.boolean());
    const property = fc.property(fc.domain(), address, spelling, (host, ip, [separator, hasBrackets]) => {
      expect(parseExtraHost(`${host}${separator}${hasBrackets ? `[${ip}]` : ip}`)).toEqual([host, ip]);
    });
    fc.assert(property);
    expect(parseExtraHost('Host.Docker.Internal:host-gateway')).toEqual([
      'host.docker.internal',
      'host-gateway',
    ]);
  });

  it.each(['db', 'db:', ':10.0.0.1', 'db:other', 'db:999.1.1.1', 'a b:10.0.0.1', '10.0.0.1:db', 'a\nb:::1'])(
    'rejects %j',
    (text) => expect(parseExtraHost(text)).toBeUndefined(),
  );
});

describe('--ulimit', () => {
  it('accepts exactly the soft limits up to the hard limit', () => {
    const limit = fc.integer({ min: -1, max: 20 });
    const size = (value: number) => (value === -1 ? Number.POSITIVE_INFINITY : value);
    const property = fc.property(limit, limit, (soft, hard) => {
      const expected = size(soft) <= size(hard) ? ['nofile', { soft, hard }] : undefined;
      expect(parseUlimit(`nofile=${soft}:${hard}`)).toEqual(expected);
      expect(parseUlimit(`core=${soft}`)).toEqual(['core', { soft, hard: soft }]);
    });
    fc.assert(property);
  });

  it.each(['nofile', 'files=1', 'nofile=1k', 'nofile=1:2:3', 'nofile=-2'])('rejects %j', (text) =>
    expect(parseUlimit(text)).toBeUndefined(),
  );
});

describe('--tmpfs', () => {
  it('normalizes the path and keeps the options', () => {
    const segments = fc.array(fc.stringMatching(/^[a-z][\w -]{0,8}$/), { minLength: 1, maxLength: 4 });
    const property = fc.property(segments, fc.constantFrom('', 'rw,size=64m'), (names, options) => {
      const text = `/${names.join('//')}/${options && `:${options}`}`;
      expect(parseTmpfs(text)).toEqual([`/${names.join('/')}`, options]);
    });
    fc.assert(property);
  });

  it.each(['', 'tmp', '/', '/tmp/..', '/tmp:size=1m, rw'])('rejects %j', (text) =>
    expect(parseTmpfs(text)).toBeUndefined(),
  );
});

it('a capability has one name, however it is spelled', () => {
  expect(['net_admin', 'CAP_NET_ADMIN', 'all', 'net admin', ''].map(parseCapability)).toEqual([
    'NET_ADMIN',
    'NET_ADMIN',
    'ALL',
    undefined,
    undefined,
  ]);
});

it('an entrypoint is one program', () => {
  const parse = (text: string) => containerOptions.entrypoint.parse([text], '--entrypoint');
  expect(['', 'node', '/opt/my app/run'].map(parse)).toEqual(['', 'node', '/opt/my app/run']);
  for (const text of ['npm start', '/bin/sh -c']) expect(() => parse(text)).toThrow('arguments go after --');
});
