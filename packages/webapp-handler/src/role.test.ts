import { conformance } from '@rollcall/conformance';
import { readConfig } from '@rollcall/handler';
import { describe, expect, it } from 'vitest';
import role from './index.ts';

describe('the role of a web node', () => {
  for (const { name, check } of conformance(role)) it(name, check);
});

describe('ROLLCALL_COMMAND', () => {
  it.each(['node server.js', ' sh -c "echo a"', '"node" "server.js"', '"node"', "'/proc/self/exe'", ''])(
    'takes %j',
    (text) => {
      expect(() => readConfig({ ROLLCALL_COMMAND: text }, role.variables)).not.toThrow();
    },
  );

  it.each(['"node server.js"', "'node server.js'", 'node server.js\r'])('rejects %j', (text) => {
    expect(() => readConfig({ ROLLCALL_COMMAND: text }, role.variables)).toThrow('remove the quotes');
  });
});
