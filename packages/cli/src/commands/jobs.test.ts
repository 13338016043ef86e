import { containerLabels } from '@rollcall/deploy';
import { engineContainer } from '@rollcall/deploy/testing';
import { expect, it } from 'vitest';
import { runUnlocked } from './test-host.ts';

it('does not announce a run of an unknown job', async () => {
  const spec = { image: 'shop', env: {}, service: 'web' };
  const labels = containerLabels('shop', { node: 's1', role: 'backend', spec });
  const containers = async () => [engineContainer('shop-s1', { labels })];
  expect(await runUnlocked('jobs web --run -c shop', { containers })).toMatch(
    /^rollcall: .*no scheduled job/,
  );
});
