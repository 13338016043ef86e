import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import type { Project } from '../file/project.ts';
import { allProblems } from './read-app.ts';

async function places(services: object, top: object = {}): Promise<string[]> {
  const problems = await allProblems({ name: 'shop', 'x-rollcall': {}, services, ...top }, {
    directory: tmpdir(),
  } as Project);
  return problems.map(({ path }) => path.slice(1).join('.'));
}

it('reports invalid keys, missing files and invalid settings in one round', async () => {
  const web = {
    image: 'shop',
    cpus: 'all',
    secrets: [{ source: 'key' }],
    'x-rollcall': { set: { 'max-body': 'large' } },
  };
  const top = { secrets: { key: { file: '/missing/key' } } };
  expect(await places({ web }, top)).toEqual(['web.cpus', 'web.secrets', 'web.x-rollcall.set']);
});

it.each([
  [{}, ['tool.ports']],
  [{ host_ip: '127.0.0.1' }, ['tool.ports']],
  [{ host_ip: '127.0.0.2' }, []],
  [{ protocol: 'udp' }, []],
])("finds a conflict of the balancer's port with %j: %j", async (keys, expected) => {
  const tool = { image: 'tool', ports: [{ target: 80, published: '8080', ...keys }] };
  expect(await places({ tool })).toEqual(expected);
});
