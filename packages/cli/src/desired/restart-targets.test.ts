import type { Engine, EngineContainer } from '@rollcall/deploy';
import { plainContainer } from '@rollcall/deploy/testing';
import { expect, it } from 'vitest';
import { selectTargets } from './restart-targets.ts';

const select = (name: string, ...all: EngineContainer[]) =>
  selectTargets({ name: 'rollcall', engine: {} as Engine, containers: [], all }, name).map(
    ({ node }) => node,
  );
const stopped = plainContainer('db1', { state: 'exited' });

it('selects a plain container even if it is stopped', () => {
  expect(select('db', stopped, plainContainer('cache1', {}, { service: 'cache' }))).toEqual(['db1']);
});

it.each(['db', 'db1', 'db2'])('rejects %s when an interrupted deploy has left two databases', (name) => {
  expect(() => select(name, stopped, plainContainer('db2'))).toThrow('its deploy was interrupted');
});

it.each(['db', 'db1'])('rejects the job %s', (name) => {
  expect(() => select(name, plainContainer('db1', { state: 'exited' }, { isJob: true }))).toThrow('is a job');
});
