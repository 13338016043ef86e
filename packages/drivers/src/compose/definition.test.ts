import { expect, it } from 'vitest';
import { dependenciesOf, needsComposeToStart, parseProject } from './definition.ts';

it('reads what `docker compose config` prints', () => {
  const ports = [{ mode: 'ingress', host_ip: '127.0.0.1', target: 80, published: '8080', protocol: 'tcp' }];
  const lb = { command: null, networks: { default: { aliases: ['rollcall'] } }, ports };
  expect(parseProject(JSON.stringify({ name: 'shop', networks: {}, services: { lb } }))).toEqual({
    name: 'shop',
    networks: {},
    services: { lb: { networks: { default: {} }, ports: [{ published: '8080' }] } },
  });
});

it.each([
  ['', 'unexpected output: Invalid JSON'],
  [{ services: {} }, 'unexpected output at name: Invalid key'],
  [
    { name: 'shop', services: { lb: { hostname: 7 } } },
    'unexpected output at services.lb.hostname: Invalid type',
  ],
])('says what it does not understand: %j', (printed, problem) => {
  expect(() => parseProject(printed === '' ? '' : JSON.stringify(printed))).toThrow(problem);
});

const projectOf = (project: object) => parseProject(JSON.stringify({ name: 'shop', ...project }));

it('orders dependencies so that each comes after its own, with the strictest condition that is asked for', () => {
  const on = (condition: string, required = true) => ({ condition: `service_${condition}`, required });
  const project = projectOf({
    services: {
      web: {
        depends_on: {
          migrate: on('completed_successfully'),
          db: on('started', false),
          api: on('healthy'),
          debug: on('started', false),
        },
      },
      migrate: { depends_on: { db: on('healthy') } },
      api: {},
      db: {},
    },
  });
  expect(dependenciesOf(['web', 'api'], project)).toEqual([
    { service: 'db', ...on('healthy') },
    { service: 'migrate', ...on('completed_successfully') },
  ]);
});

it.each([
  [{ secrets: [{ source: 'key' }] }, undefined],
  [{ secrets: [{ source: 'token' }] }, '`secrets` that are not files (token)'],
  [{ post_start: [{ command: ['true'] }] }, '`post_start`'],
])('names what only Compose applies when it starts a container: %j', (web, feature) => {
  const secrets = { key: { file: '/srv/key' }, token: { environment: 'TOKEN' } };
  expect(needsComposeToStart('web', projectOf({ services: { web }, secrets }))).toBe(feature);
});
