import { expect, test } from 'vitest';
import { ViewReader } from './view.ts';
import type { MemberRecord } from './wire.ts';

const record = (Name: string, more: Partial<MemberRecord> = {}): MemberRecord => ({
  Name,
  Addr: Uint8Array.of(10, 0, 0, 1),
  Port: 7946,
  Tags: { v: '1', role: 'member', boot: 'one' },
  Status: 'alive',
  ...more,
});

const viewOf = (records: readonly MemberRecord[]) => new ViewReader().read(records);

test('members come sorted by name, whatever the order of the agent', () => {
  const { members } = viewOf([record('s2'), record('S3'), record('s10'), record('s1')]);
  expect(members.map(({ name }) => name)).toEqual(['S3', 's1', 's10', 's2']);
  expect(members[1]).toEqual({
    name: 's1',
    address: '10.0.0.1',
    status: 'alive',
    tags: { role: 'member', boot: 'one' },
  });
});

test('an invalid member is rejected, without an effect on the others', () => {
  const { members } = viewOf([
    record('good'),
    record('bad name'),
    record('nowhere', { Addr: new Uint8Array() }),
    record('odd', { Tags: { role: '}}{{' } }),
  ]);
  expect(members.map((member) => [member.name, 'refused' in member])).toEqual([
    ['%62ad%20name', true],
    ['good', false],
    ['nowhere', true],
    ['odd', true],
  ]);
});

test('a name with the status none is not a member', () => {
  expect(viewOf([record('rumour', { Status: 'none' })]).members).toEqual([]);
});

test('a member stays the same object until it changes', () => {
  const reader = new ViewReader();
  const read = (...records: MemberRecord[]) => reader.read(records).members;
  const [before] = read(record('s1'), record('s2'));
  expect(read(record('s2'), record('s1'))[0]).toBe(before);
  const { Tags } = record('s1');
  const others = [
    { Status: 'failed' },
    { Addr: Uint8Array.of(10, 0, 0, 2) },
    { Tags: { ...Tags, boot: 'two' } },
    { Tags: { ...Tags, more: '1' } },
  ];
  for (const other of others) {
    read(record('s1'));
    expect(read(record('s1', other))).toEqual(viewOf([record('s1', other)]).members);
  }
});
