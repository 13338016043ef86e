import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { readConfig } from './config.ts';
import { HANDLER_ERRORS, HandlerError } from './errors.ts';
import { integer, oneOf, parsed } from './variable.ts';

const variables = {
  grace: integer({ name: 'ROLLCALL_GRACE_SECONDS', about: '', fallback: 5, min: 0, max: 3600 }),
  buffer: integer({ name: 'ROLLCALL_BUFFER_MB', about: '', fallback: 16, min: 1, max: 1000 }),
  appPort: integer({
    name: 'ROLLCALL_APP_PORT',
    about: '',
    fallback: 80,
    min: 1,
    max: 65535,
    verbatim: true,
  }),
  word: parsed({ name: 'ROLLCALL_WORD', about: '', fallback: '', allowed: 'a text', parse: (text) => text }),
  site: parsed<string | undefined>({
    name: 'ROLLCALL_SITE',
    about: '',
    fallback: undefined,
    allowed: 'a site',
    parse: () => undefined,
    why: (text) => `there is no ${text}`,
  }),
  port: integer({ name: 'ROLLCALL_PORT', about: '', fallback: 3000, min: 1, max: 65535 }),
  level: oneOf({ name: 'ROLLCALL_LEVEL', about: '', fallback: 'low', words: ['low', 'high'] }),
  key: parsed<string | undefined>({
    name: 'ROLLCALL_KEY',
    about: '',
    fallback: undefined,
    allowed: 'three letters',
    secret: true,
    parse: (text) => (/^[a-z]{3}$/.test(text) ? text : undefined),
  }),
};

function problems(environment: Record<string, string>): string {
  try {
    readConfig(environment, variables);
  } catch (error) {
    const advice = `. ${HANDLER_ERRORS.BAD_CONFIGURATION}`;
    if (error instanceof HandlerError && error.message.endsWith(advice)) {
      return error.message.slice(0, -advice.length);
    }
    throw error;
  }
  return 'none';
}

describe("a node's configuration", () => {
  it('has the default of a variable that is unset or empty', () => {
    for (const nothing of ['', ' ', '""', "' '\r"]) {
      expect(readConfig({ ROLLCALL_PORT: nothing }, variables)).toMatchObject({ port: 3000, level: 'low' });
    }
  });

  it('has the parsed values', () => {
    const environment = { ROLLCALL_PORT: '80', ROLLCALL_LEVEL: 'high', ROLLCALL_KEY: 'abc', PATH: '/bin' };
    expect(readConfig(environment, variables)).toMatchObject({ port: 80, level: 'high', key: 'abc' });
  });

  it('ignores quotes, blanks and line ends around a value, unless they may belong to it', () => {
    const around = fc.oneof(fc.constant(''), fc.constantFrom(' ', '\r', '\n', '\r\n', '\t', '\ufeff'));
    let verbatim = 0;
    const quote = fc.constantFrom('', '"', "'");
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 65535 }), quote, around, around, (port, mark, before, after) => {
        const text = `${before}${mark}${after}${port}${before}${mark}${after}`;
        expect(readConfig({ ROLLCALL_PORT: text }, variables).port).toBe(port);
        expect(readConfig({ ROLLCALL_WORD: text }, variables).word).toBe(text);
        const isVerbatim = text === String(port);
        if (isVerbatim) verbatim += 1;
        expect(problems({ ROLLCALL_APP_PORT: text }) === 'none').toBe(isVerbatim);
      }),
      { numRuns: 300 },
    );
    expect(verbatim).toBeGreaterThan(10);
  });

  it.each([
    ['ROLLCALL_LEVEL', 'HIGH', { level: 'high' }],
    ['ROLLCALL_GRACE_SECONDS', '30s', { grace: 30 }],
    ['ROLLCALL_GRACE_SECONDS', '2 M', { grace: 120 }],
    ['ROLLCALL_GRACE_SECONDS', '"1h"', { grace: 3600 }],
    ['ROLLCALL_BUFFER_MB', '64mb', { buffer: 64 }],
    ['ROLLCALL_BUFFER_MB', '1GB', { buffer: 1000 }],
  ])('takes %s=%s', (name, text, config) => {
    expect(readConfig({ [name]: text }, variables)).toMatchObject(config);
  });

  it.each([
    ['ROLLCALL_GRACE_SECONDS', '2h', 'a whole number from 0 to 3600, optionally followed by a unit: s, m, h'],
    ['ROLLCALL_GRACE_SECONDS', '500ms', 'optionally followed by a unit: s, m, h'],
    ['ROLLCALL_BUFFER_MB', '16s', 'optionally followed by a unit: MB, GB'],
    ['ROLLCALL_PORT', '80s', 'a whole number from 1 to 65535'],
    ['ROLLCALL_APP_PORT', '"80"', "the node's s6 services also read it, so remove the quotes"],
    ['ROLLCALL_APP_PORT', '80 ', "the node's s6 services also read it"],
    ['ROLLCALL_SITE', ' x ', 'is not allowed: there is no x'],
    ['rollcall_port', '80', 'write it in upper case: ROLLCALL_PORT'],
  ])('has the reason for rejecting %s=%s', (name, text, why) => {
    expect(problems({ [name]: text })).toContain(why);
  });

  it.each(['0', '65536', '-1', '1.5', '1e3', '8 0', 'eighty', '0x50'])('rejects the port %j', (text) => {
    expect(problems({ ROLLCALL_PORT: text })).toBe(
      `ROLLCALL_PORT: ${JSON.stringify(text)} is not allowed; it must be a whole number from 1 to 65535`,
    );
  });

  it('names every problem at once', () => {
    expect(problems({ ROLLCALL_PORT: 'x', ROLLCALL_LEVEL: 'medium' }).split('.\n')).toEqual([
      'ROLLCALL_PORT: "x" is not allowed; it must be a whole number from 1 to 65535',
      'ROLLCALL_LEVEL: "medium" is not allowed; it must be one of low, high',
    ]);
  });

  it('names the nearest variable for one that is unknown', () => {
    expect(problems({ ROLLCALL_PROT: '80' })).toBe(
      'ROLLCALL_PROT is not a variable of this image; did you mean ROLLCALL_PORT?',
    );
  });

  it('names all variables for one that is not like any', () => {
    const known = [...Object.values(variables).map(({ name }) => name), 'ROLLCALL_KEY_FILE'].sort();
    expect(problems({ ROLLCALL_SOMETHING: '80' })).toContain(`the known variables are ${known.join(', ')}`);
  });
});

describe('a secret', () => {
  const file = join(mkdtempSync(join(tmpdir(), 'rollcall-config-')), 'key');
  writeFileSync(file, 'abc\n');

  it('may be given in a file', () => {
    expect(readConfig({ ROLLCALL_KEY_FILE: file }, variables).key).toBe('abc');
  });

  it.each([
    ['with a byte-order mark and Windows line ends', Buffer.from('\ufeffabc\r\n')],
    ['in UTF-16', Buffer.from('\ufeffabc\r\n', 'utf16le')],
    ['in quotes', Buffer.from('"abc"\n')],
  ])('is read from a file %s', (_how, bytes) => {
    const typed = join(mkdtempSync(join(tmpdir(), 'rollcall-config-')), 'key');
    writeFileSync(typed, bytes);
    expect(readConfig({ ROLLCALL_KEY_FILE: `"${typed}"\r` }, variables).key).toBe('abc');
  });

  it('is rejected when its file is empty, as the node would run without it', () => {
    const empty = join(mkdtempSync(join(tmpdir(), 'rollcall-config-')), 'key');
    writeFileSync(empty, '\n');
    expect(problems({ ROLLCALL_KEY_FILE: empty })).toBe(`ROLLCALL_KEY_FILE=${empty} is empty`);
  });

  it('is rejected when it is set twice', () => {
    expect(problems({ ROLLCALL_KEY: 'abc', ROLLCALL_KEY_FILE: file })).toContain('both set');
  });

  it('is rejected when its file cannot be read', () => {
    expect(problems({ ROLLCALL_KEY_FILE: '/nowhere/key' })).toContain(
      'ROLLCALL_KEY_FILE=/nowhere/key cannot be read',
    );
  });

  it('is not shown when it is invalid', () => {
    expect(problems({ ROLLCALL_KEY: 'hunter2' })).not.toContain('hunter2');
  });

  it('is the only kind that has a file', () => {
    expect(problems({ ROLLCALL_PORT_FILE: file })).toContain('ROLLCALL_PORT_FILE is not a variable');
  });
});
