import { describe, expect, it } from 'vitest';
import type { Engine } from '../engine/engine.ts';
import type { EngineContainer } from '../model/engine-container.ts';
import { engineContainer, foundContainer } from '../model/test-containers.ts';
import { rejectComposeCluster } from './compose-guard.ts';

const labels = {
  'com.docker.compose.project': 'shop',
  'com.docker.compose.service': 'web',
  'com.docker.compose.project.working_dir': '/srv/shop',
};
const node = engineContainer('shop-web-1', { labels, imageId: 'node' });
const database = engineContainer('shop-db-1', { labels, imageId: 'database' });
const engine = { hasRuntime: async (id: string) => id === 'node' } as Partial<Engine> as Engine;

const guard = (all: readonly EngineContainer[], name = 'shop', containers = [] as never[]) =>
  rejectComposeCluster({ name, engine, containers, all });

describe('a cluster that Docker Compose has made', () => {
  it('is rejected, with its directory and project', async () => {
    await expect(guard([database, node])).rejects.toMatchObject({
      code: 'MADE_BY_COMPOSE',
      advice: expect.arrayContaining([
        'Use Compose in /srv/shop:',
        '`docker compose -p shop down` removes everything.',
      ]),
    });
  });

  it.each([
    ['a project without nodes', guard([database])],
    ['a project of another name', guard([node], 'blue')],
    ['a cluster with containers of its own', guard([node], 'shop', [foundContainer('s1')] as never[])],
  ])('does not include %s', async (_, guarded) => {
    await expect(guarded).resolves.toBeUndefined();
  });
});
