import { expect, it } from 'vitest';
import type { FoundContainer, Spec } from '../model/container.ts';
import { foundContainer } from '../model/test-containers.ts';
import type { Workload } from '../state/workload.ts';
import { planChanges } from './changes.ts';
import { planStages } from './stages.ts';

function target(
  service: string,
  role: Workload['role'],
  needs: string[] = [],
  spec: Partial<Spec> = {},
): Workload {
  const dependsOn = needs.map((each) => ({ service: each, mustBeHealthy: each === 'db' }));
  return {
    service,
    role,
    count: 1,
    imageId: 'sha256:1',
    dependsOn,
    spec: { image: 'app:1', env: {}, service, ...spec },
  };
}

const db = target('db', 'plain');
const api = target('api', 'backend', ['db']);
const web = target('web', 'backend', ['api'], { beforeDeploy: ['migrate'] });
const jobs = target('jobs', 'backend', ['db']);

function running({ service, role, spec }: Workload, more: Partial<FoundContainer> = {}): FoundContainer {
  return foundContainer(`${service}1`, { service, role, spec, ...more });
}

const outdated = (each: Workload) => running(each, { imageId: 'sha256:0' });

function stages(targets: Workload[], containers: FoundContainer[], runsHooks = true): string[] {
  const options = { hasBalancer: containers.length > 0, runsHooks };
  return planStages(targets, planChanges(targets, [], containers), options).map((stage) => {
    if ('hookOf' in stage) return `hook of ${stage.hookOf.service}`;
    return stage.balancers ? 'balancers' : stage.workloads.map(({ service }) => service).join('+');
  });
}

it('a first deploy starts the balancers, and then follows depends_on', () => {
  expect(stages([web, jobs, api, db], [])).toEqual(['balancers', 'db', 'api', 'hook of web', 'jobs', 'web']);
});

it('no running node or balancer is replaced before every hook has passed', () => {
  const containers = [running(db), ...[api, web, jobs].map(outdated)];
  expect(stages([web, jobs, api, db], containers)).toEqual([
    'db',
    'hook of web',
    'balancers',
    'jobs+api',
    'web',
  ]);
});

it('a rollback runs no hook', () => {
  expect(stages([web], [outdated(web)], false)).toEqual(['balancers', 'web']);
});

it('scaling or starting a service runs no hook', () => {
  expect(stages([{ ...web, count: 2 }], [running(web)])).toEqual(['balancers', 'web']);
  expect(stages([web], [running(web, { state: 'exited' })])).toEqual(['balancers', 'web']);
});

it('a spec that was deployed with 0 nodes runs its hook when it gets some', () => {
  const placeholder = running(web, { state: 'created', isPlaceholder: true });
  expect(stages([web], [placeholder])).toEqual(['hook of web', 'balancers', 'web']);
});

it('a job runs before anything is replaced, but only if it or a dependent has changed, or it has failed', () => {
  const migrate = target('migrate', 'plain', [], { isJob: true });
  const app = target('app', 'backend', ['migrate']);
  const other = target('other', 'backend');
  const done = running(migrate, { state: 'exited' });
  const all = [other, app, migrate];
  expect(stages(all, [done, outdated(app), outdated(other)])).toEqual([
    'migrate',
    'balancers',
    'other',
    'app',
  ]);
  expect(stages(all, [done, running(app), outdated(other)])).toEqual(['balancers', 'other']);
  const changes = planChanges(all, [], [done, running(app), running(other)], new Set(['migrate']));
  expect(changes).toMatchObject([{ service: 'migrate', action: 'run' }]);
});

it('a change names variables, but not their values', () => {
  const changed = { ...jobs, spec: { ...jobs.spec, env: { TOKEN: 's3cret' }, command: ['run', 's3cret'] } };
  expect(planChanges([changed], [], [running(jobs)])).toMatchObject([
    { action: 'replace', reasons: ['environment: TOKEN', 'command'] },
  ]);
});
