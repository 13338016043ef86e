import { conformance } from '@rollcall/conformance';
import { readConfig } from '@rollcall/handler';
import { describe, expect, it } from 'vitest';
import role from './index.ts';

describe('the role of a node of any image', () => {
  for (const { name, check } of conformance(role)) it(name, check);
});

it('rejects a Windows-style command line', () => {
  expect(() => readConfig({ ROLLCALL_COMMAND: 'gunicorn app:app\r' }, role.variables)).toThrow(
    'remove the quotes',
  );
});
