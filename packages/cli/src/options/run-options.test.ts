import { homedir } from 'node:os';
import { join } from 'node:path';
import { volumeTarget } from '@rollcall/deploy';
import { describe, expect, it } from 'vitest';
import { parseMemory, parseSecret, parseVolume, runOptions } from './run-options.ts';

describe('a volume', () => {
  it.each([
    ['data:/data', 'data:/data'],
    ['data:/data:ro,z', 'data:/data:ro,z'],
    ['/srv/x:/srv/x/', '/srv/x:/srv/x'],
    ['./data:/data', `${join(process.cwd(), 'data')}:/data`],
    ['..:/up', `${join(process.cwd(), '..')}:/up`],
    ['~/data:/data', `${join(homedir(), 'data')}:/data`],
    ['/cache', '/cache'],
  ])('%s is %s', (text, volume) => {
    expect(parseVolume(text)).toBe(volume);
    expect(volumeTarget(volume)).toBe(volume.split(':')[1] ?? volume);
  });

  it.each(['', 'data', 'data:', 'data:data', 'data:/', ':/data', '/data:ro', 'data:/data:rw,x', 'a b:/data'])(
    '%j is rejected',
    (text) => {
      expect(parseVolume(text)).toBeUndefined();
    },
  );
});

it.each([
  ['512m', 512 * 1024 ** 2],
  ['1.5G', 1.5 * 1024 ** 3],
  ['64MB', 64 * 1024 ** 2],
  ['64 MiB', 64 * 1024 ** 2],
  ['104857600', 104_857_600],
  ['0', 0],
  ['512', undefined],
  ['lots', undefined],
  ['-1g', undefined],
])('a memory limit of %s is %s bytes', (text, bytes) => {
  expect(parseMemory(text)).toBe(bytes);
});

it.each([
  ['id=db,src=./db.txt', { name: 'db', file: './db.txt' }],
  ['source=a=b,c.txt,id=db.key', { name: 'db.key', file: 'a=b,c.txt' }],
  ['type=file,id=db,source=x', { name: 'db', file: 'x' }],
  ['db.txt', undefined],
  ['id=../db,src=x', undefined],
  ['id=db,src=', undefined],
])('the secret %s is %j', (text, secret) => {
  expect(parseSecret(text)).toEqual(secret);
});

it('a label may lack its value, and none may be one of ours', () => {
  expect(runOptions.label.parse(['a', 'b=c=d'], '--label')).toEqual({ a: '', b: 'c=d' });
  expect(() => runOptions.label.parse(['rollcall.node=s1'], '--label')).toThrow('reserved for Rollcall');
});

it('values that Docker would reject later are rejected with the allowed syntax', () => {
  expect(() => runOptions.memory.parse(['lots'], '--memory')).toThrow('such as 512m');
  expect(() => runOptions.cpus.parse(['two'], '--cpus')).toThrow('such as 1.5');
  expect(() => runOptions.volume.parse(['data'], '--volume')).toThrow('SOURCE:TARGET');
  expect(() => runOptions.network.parse(['host'], '--network')).toThrow('not host');
});
