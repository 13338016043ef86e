import { expect, it } from 'vitest';
import { foundContainer } from '../model/test-containers.ts';
import { planJobVolumes } from './job-volumes.ts';

const spec = { image: 'shop:2', env: {}, service: 'web', volumes: { '/files': 'files:/files' } };
const job = { node: 'web-before-deploy', role: 'backend', spec, imageId: 'sha256:2' } as const;
const node = (name: string, path = '/data') =>
  foundContainer(name, { mounts: [{ type: 'volume', source: 'a'.repeat(64), path, isWritable: true }] });

it.each([
  ['one node', [node('s1')], false, 'id-s1', []],
  ['a node without that volume', [node('s1', '/old')], false, 'id-s1', ['/data']],
  ['a first deploy', [], false, undefined, ['/data']],
  ['two nodes', [node('s1'), node('s2')], false, undefined, ['/data']],
  ['--renew-anon-volumes', [node('s1')], true, undefined, ['/data']],
])("plans a job's anonymous volumes for %s", (_, containers, renewsVolumes, slot, emptyPaths) => {
  expect(planJobVolumes(job, ['/data', '/files'], { containers, renewsVolumes })).toEqual({
    slot,
    emptyPaths,
  });
});
