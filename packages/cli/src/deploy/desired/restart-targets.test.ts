import { expect, it } from 'vitest';
import type { Engine } from '../../engine/engine.ts';
import type { EngineContainer } from '../../model/engine-container.ts';
import { plainContainer } from '../../model/test-containers.ts';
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
