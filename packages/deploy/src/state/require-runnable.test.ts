import { expect, it } from 'vitest';
import { requireRunnable } from './require-runnable.ts';

const engine = { host: 'local', network: async () => undefined, processors: async () => 1 };

it.each([
  [{}, 'up --service shop --network-rm back'],
  [{ isFromFile: true }, 'shop in the Compose file'],
] as const)('the advice for a missing network applies to its service: %j', async (origin, advice) => {
  const spec = { image: 'shop', env: {}, service: 'shop', networks: ['back'], ...origin };
  await expect(requireRunnable([{ image: 'web', env: {} }, spec], engine)).rejects.toMatchObject({
    advice: [expect.stringContaining(advice)],
  });
});
