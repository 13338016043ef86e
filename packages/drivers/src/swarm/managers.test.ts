import { expect, it } from 'vitest';
import { managerProblem } from './managers.ts';

const manager = { role: 'manager', state: 'ready' } as const;
const worker = { role: 'worker', state: 'ready' } as const;
const down = { state: 'down' } as const;

it.for([
  ['two hosts', [manager, worker], undefined],
  ['three hosts with one manager', [manager, worker, worker], 'h1 h2'],
  ['four hosts with two managers', [manager, worker, manager, worker], 'h1'],
  ['three hosts, of which one is down', [manager, { ...worker, ...down }, worker], undefined],
  ['four hosts, of which one is down', [manager, { ...worker, ...down }, worker, worker], 'h2 h3'],
  ['three managers, of which one is down', [manager, manager, { ...manager, ...down }, worker], undefined],
] as const)('names the hosts to promote among %s', ([, hosts, names]) => {
  const problem = managerProblem(hosts.map((host, index) => ({ ...host, name: `h${index}` })));
  expect(problem).toEqual(names && expect.stringContaining(`\`docker node promote ${names}\``));
});
