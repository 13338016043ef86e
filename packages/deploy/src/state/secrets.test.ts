import { expect, it } from 'vitest';
import type { Engine } from '../engine/engine.ts';
import { collectSecrets } from './secrets.ts';

it.each([
  [{}, 'up --service shop --secret id=key'],
  [{ isFromFile: true }, '`rollcall deploy`'],
] as const)('the advice for a missing secret applies to its service: %j', async (origin, advice) => {
  const spec = { image: 'shop', env: {}, service: 'shop', secrets: { key: 'v1' }, ...origin };
  await expect(collectSecrets([spec], new Map(), [], {} as Engine)).rejects.toMatchObject({
    advice: [expect.stringContaining(advice)],
  });
});
