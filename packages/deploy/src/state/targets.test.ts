import { expect, it } from 'vitest';
import type { Engine } from '../engine/engine.ts';
import type { ContainerState, FoundContainer } from '../model/container.ts';
import type { EngineContainer } from '../model/engine-container.ts';
import type { Mount } from '../model/mounts.ts';
import { foundContainer, plainContainer } from '../model/test-containers.ts';
import { findRunTemplate } from './targets.ts';

const template = (name: string, containers: FoundContainer[], all: EngineContainer[] = []) =>
  findRunTemplate({ name: 'rollcall', engine: {} as Engine, containers, all }, name).node;
const data: Mount = { type: 'volume', source: 'data', path: '/data', isWritable: true };

it('runs a command with the oldest running node, not with a release that may never have been ready', () => {
  const node = (at: number, state: ContainerState) =>
    foundContainer(`s${at}`, { state, createdAt: new Date(at), mounts: [data] });
  expect(template('web', [node(3, 'running'), node(1, 'exited'), node(2, 'running')])).toBe('s2');
  expect(template('web', [node(2, 'restarting'), node(1, 'exited')])).toBe('s1');
});

it.each(['running', 'paused', 'restarting'] as const)(
  'keeps a command off the data of a %s database',
  (state) => {
    const db = plainContainer('db1', { state, mounts: [data] });
    expect(() => template('db', [], [db])).toThrow('db is running and writes to /data');
  },
);

it.each<[string, Partial<EngineContainer>]>([
  ['is stopped', { state: 'exited', mounts: [data] }],
  ['only reads its volume', { mounts: [{ ...data, isWritable: false }] }],
  ['has an anonymous volume', { mounts: [{ ...data, source: 'a'.repeat(64) }] }],
])('copies a plain container that %s', (_, more) => {
  expect(template('db', [], [plainContainer('db1', more)])).toBe('db1');
});
