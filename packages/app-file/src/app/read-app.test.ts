import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import type { Project } from '../file/project.ts';
import { allProblems, readApp } from './read-app.ts';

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

it.each([
  ['0 3 */2 * 1', 1],
  ['0 0 3 1 * */2', 1],
  ['0 3 */2 * +1', 0],
  ['0 3 */2 * *', 0],
  ['0 3 1,15 * 1', 0],
  ['@weekly', 0],
])('warns if "%s" means something else to cron', async (schedule, count) => {
  const document = { name: 'shop', services: { report: { image: 'shop', 'x-rollcall': { schedule } } } };
  const project: Partial<Project> = {
    directory: tmpdir(),
    read: async () => ({ document, warnings: [] }),
    describe: (problems) => problems.map(({ reason }) => reason),
  };
  const warnings: unknown[] = [];
  await readApp(project as Project, undefined, { warn: (text) => warnings.push(text) });
  expect(warnings).toEqual(Array(count).fill(expect.stringContaining('cron requires both')));
});

it.each([{}, { plain: true }])('checks the keys that every container can have, with %j', async (keys) => {
  const placesWith = (own: object) => places({ web: { image: 'shop', 'x-rollcall': { ...keys, ...own } } });
  expect(await placesWith({ 'Ready-Timeout': '5M', disposable: ' /app/index/ ' })).toEqual([]);
  expect(await placesWith({ 'ready-timeout': 'soon', disposable: 'index' })).toEqual([
    'web.x-rollcall.ready-timeout',
    'web.x-rollcall.disposable',
  ]);
});
