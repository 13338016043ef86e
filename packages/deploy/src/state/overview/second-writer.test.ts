import { expect, it } from 'vitest';
import { engineContainer, foundContainer } from '../../model/test-containers.ts';
import { secondWriterProblems } from './second-writer.ts';

const mount = { type: 'volume' as const, source: 'data', path: '/db', isWritable: true };
const writer = (node: string, more = {}) => foundContainer(node, { mounts: [mount], slot: 'first', ...more });
const db = writer('db1', { role: 'plain' });
const foreign = (more = {}) => engineContainer('other', { mounts: [{ ...mount, ...more }] });
const overlapping = { spec: { extras: { updateOrder: 'start-first' } } };

it.each([
  ['a running predecessor', [db, writer('db2', { role: 'plain' })], [], ['db2']],
  [
    'a copied service',
    [db, writer('test1', { role: 'plain', service: 'test', slot: 'other' })],
    [],
    ['test1'],
  ],
  [
    'another program',
    [db, writer('php1', { role: 'plain', service: 'php', slot: 'other', imageId: 'php' })],
    [],
    [],
  ],
  ['a stopped predecessor', [writer('s1', { state: 'exited' }), writer('s2')], [], []],
  ['nodes that may overlap', [writer('s1', overlapping), writer('s2', overlapping)], [], []],
  ['replicas during a deploy', [writer('s1'), writer('s2', { slot: 'second' }), writer('s3')], [], []],
  ['a copy outside the cluster', [db], [foreign()], ['db1']],
  ['backup tools', [db], [foreign({ isWritable: false }), foreign({ path: '/source' })], []],
])('%s', (_, containers, all, nodes) => {
  expect(secondWriterProblems({ name: 'shop', containers, all }).map(({ node }) => node)).toEqual(nodes);
});
