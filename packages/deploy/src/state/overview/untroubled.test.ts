import { expect, it } from 'vitest';
import { foundBalancer, foundContainer } from '../../model/test-containers.ts';
import { isUntroubled } from './untroubled.ts';

it('accepts only running nodes whose file has content', async () => {
  const fileSize = async (id: string) => {
    if (id === 'id-forbidden') throw new Error('403');
    if (id === 'id-missing') return undefined;
    return id === 'id-empty' ? 0 : 1;
  };
  const containers = [
    ...['s1', 'forbidden', 'missing', 'empty'].map((node) => foundContainer(node)),
    ...(['paused', 'restarting', 'exited'] as const).map((state) => foundContainer(state, { state })),
    foundBalancer('ha'),
  ];
  for (const each of containers)
    expect(await isUntroubled({ fileSize }, each), each.node).toBe(each.node === 's1');
});
