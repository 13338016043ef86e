import { type Engine, startCommand } from '@rollcall/deploy';
import { foundBalancer, foundContainer } from '@rollcall/deploy/testing';
import { expect, it } from 'vitest';
import { withServiceNames } from '../../../app-file/src/specs/service-names.ts';
import { selectTargets } from './restart-targets.ts';

const spec = { image: 'shop', env: {}, service: 'web', isFromFile: true } as const;

it('suggests `restart` for a stopped node of an app file, which accepts it', () => {
  const node = foundContainer('s1', { state: 'exited', spec });
  expect(String(startCommand(node))).toBe('rollcall restart s1');
  const targets = selectTargets(
    { name: 'rollcall', engine: {} as Engine, containers: [node], all: [] },
    's1',
  );
  expect(targets).toEqual([node]);
});

it('suggests `up` only without an app file', () => {
  const { balancers } = withServiceNames({
    services: [spec],
    plain: [],
    balancers: [{ image: 'ha', env: {} }],
  });
  expect(String(startCommand({ ...foundBalancer('ha'), spec: balancers[0] }))).toBe('rollcall deploy');
  expect(String(startCommand(foundBalancer('ha')))).toBe('rollcall up');
  expect(String(startCommand(foundContainer('s1')))).toBe('rollcall up');
});
