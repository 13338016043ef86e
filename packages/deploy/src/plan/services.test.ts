import { expect, it } from 'vitest';
import type { FoundContainer, Spec } from '../model/container.ts';
import { Names } from '../model/names.ts';
import { foundContainer } from '../model/test-containers.ts';
import type { Workload } from '../state/workload.ts';
import { planPlain } from './plain.ts';
import { outline, planFor } from './test-plans.ts';

function workload(
  service: string,
  role: Workload['role'],
  spec: Partial<Spec> = {},
  needs: string[] = [],
): Workload {
  const dependsOn = needs.map((each) => ({ service: each, mustBeHealthy: false }));
  return {
    service,
    role,
    count: 1,
    imageId: 'sha256:1',
    dependsOn,
    spec: { image: 'app', env: {}, service, ...spec },
  };
}

const running = ({ service, role, spec }: Workload, more: Partial<FoundContainer> = {}) =>
  foundContainer(`${service}1`, { service, role, spec, ...more });
const outdated = (each: Workload) => running(each, { imageId: 'sha256:0' });
const db = workload('db', 'plain');
const api = workload('api', 'backend', { beforeDeploy: ['migrate'] }, ['db']);
const jobs = workload('jobs', 'backend', {}, ['db']);

it('lists the changes in the order of their operations', () => {
  const workloads = [jobs, api, db];
  const { changes, steps } = planFor(workloads.map(outdated), { workloads, whole: 'deploy' });
  expect(changes).toMatchObject([
    { service: 'db' },
    { subject: 'api', action: 'run' },
    { service: 'jobs' },
    { service: 'api' },
  ]);
  expect(outline(steps)).toEqual([
    ...['create db2', 'retire db1', 'start db2', 'await plain db2', 'remove db1'],
    ...[
      'start jobs2 api2',
      'verify jobs2 api2 5000',
      'drain jobs1 api1 and keep',
      'verify 5000',
      'remove jobs1 api1',
    ],
  ]);
});

it('has neither a change nor an operation for an app that is as desired', () => {
  const workloads = [jobs, api, db];
  expect(
    planFor(
      workloads.map((each) => running(each)),
      { workloads, whole: 'deploy' },
    ),
  ).toEqual({ changes: [], steps: [] });
});

it('stops a failed database before its predecessor starts again', () => {
  const steps = planPlain(db, [outdated(db)], new Names(['db1']), false);
  expect(outline(steps.flatMap(({ rollback }) => rollback ?? []))).toEqual([
    'retire db2',
    'start db1',
    'remove db2',
    'await plain db1',
  ]);
});

it('does not reuse the name of a worker that is still in a job, and removes one that has exited', () => {
  const leaving = [foundContainer('jobs1'), foundContainer('jobs2', { state: 'exited' })];
  expect(outline(planFor([], { workloads: [jobs] }, { leaving }).steps)).toEqual([
    'remove jobs2',
    'start jobs3',
    'await jobs3',
  ]);
});

it('lets a renamed service become ready without its route, and then removes the old one', () => {
  const [old, renamed] = [
    workload('old', 'backend', { routes: ['/'] }),
    workload('new', 'backend', { routes: ['/'] }),
  ];
  const { steps } = planFor([running(old)], { workloads: [renamed], obsolete: [old], whole: 'deploy' });
  expect(outline(steps)).toEqual(['start new1', 'await new1', 'remove old1']);
  expect(steps.find((step) => outline([step]).includes('await new1'))?.awaitingRoutes).toEqual(['new']);
});

it('completes a restart that was interrupted, without running a hook', () => {
  const copy = running(api, { id: 'copy', node: 'api2', createdAt: new Date(1) });
  const { changes, steps } = planFor([running(api), copy], { workloads: [api], whole: 'deploy' });
  expect(changes).toMatchObject([{ service: 'api', action: 'start' }]);
  expect(outline(steps)).toContain('remove api2');
});
