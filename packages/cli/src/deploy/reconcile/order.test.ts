import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type DesiredContainer, type FoundContainer, isLive } from '../../model/container.ts';
import type { Mount } from '../../model/mounts.ts';
import { safeOrder } from '../../model/safe-order.ts';
import { foundContainer } from '../../model/test-containers.ts';
import { inheritedVolumes } from '../volumes/inherited.ts';
import { plan } from './plan.ts';
import type { Step } from './steps.ts';

const volume = (source: string, isWritable = true): Mount => ({
  type: 'volume',
  source,
  path: '/data',
  isWritable,
});
const anonymous = (number: number) => volume(String(number).padStart(64, '0'));
const node = (name: string, mount: Mount, more: Partial<FoundContainer> = {}) =>
  foundContainer(name, { mounts: [mount], ...more });

it.each([
  ['no volume', [foundContainer('s1')], 'start-first'],
  ['a read-only volume', [node('s1', volume('db', false))], 'start-first'],
  ['a writable volume', [node('s1', volume('db'))], 'stop-first'],
  ['a writable directory', [node('s1', { ...volume('/srv/db'), type: 'bind' })], 'stop-first'],
  ['a volume that another node shares', [node('s1', volume('db')), node('s2', volume('db'))], 'start-first'],
  [
    'a volume that only a stopped node shares',
    [node('s1', volume('db')), node('s2', volume('db'), { state: 'exited' })],
    'stop-first',
  ],
  [
    'an anonymous volume, like the other nodes',
    [node('s1', anonymous(1)), node('s2', anonymous(2))],
    'stop-first',
  ],
])('a node with %s', (_, nodes, order) => {
  expect(safeOrder(nodes.slice(0, 1), nodes)).toBe(order);
});

/** An engine that carries out plans one action at a time, as `replace` and `apply` order them. */
class Simulation {
  containers: FoundContainer[];
  #serial = 100;

  constructor(mounts: readonly Mount[]) {
    const spec = { image: 'db', env: { A: '0' } };
    this.containers = mounts.map((mount, index) => node(`s${index + 1}`, mount, { spec }));
  }

  actions(steps: readonly Step[]): (() => void)[] {
    const before = this.containers;
    const create = (each: DesiredContainer) => () => this.#create(each, before);
    const set = (state: FoundContainer['state'] | 'gone') => (each: { node: string }) => () => {
      this.containers = this.containers.flatMap((other) =>
        other.node !== each.node ? other : state === 'gone' ? [] : { ...other, state },
      );
    };
    return steps.flatMap((step) => {
      if (step.do === 'start')
        return [...step.create.map(create), ...[...step.create, ...step.start].map(set('running'))];
      if (step.do === 'remove') return step.containers.map(set('gone'));
      if (step.do !== 'replace') throw new Error(`unexpected step: ${step.do}`);
      const batches = step.batches.flatMap((batch) => {
        const starts = [...batch.create, ...batch.start].map(set('running'));
        const stops = batch.old.map(set('exited'));
        return [
          ...batch.create.map(create),
          ...(batch.order === 'stop-first' ? [...stops, ...starts] : [...starts, ...stops]),
        ];
      });
      return [...batches, ...step.batches.flatMap(({ old }) => old).map(set('gone'))];
    });
  }

  #create(desired: DesiredContainer, before: readonly FoundContainer[]): void {
    this.#serial += 1;
    const id = `id-${this.#serial}`;
    const { spec, slot = id } = desired;
    const [source] =
      (spec.volumes?.['/data'] ?? inheritedVolumes(desired, ['/data'], before)['/data'])?.split(':') ?? [];
    const mount = source === undefined ? anonymous(this.#serial) : volume(source);
    const created = node(desired.node, mount, {
      id,
      slot,
      spec,
      state: 'created',
      createdAt: new Date(this.#serial),
    });
    this.containers = [...this.containers, created];
  }
}

it('never runs two nodes on one volume and never loses one, wherever updates are interrupted or reverted', () => {
  const services = fc.constantFrom(
    [volume('db')],
    [anonymous(1)],
    [anonymous(1), anonymous(2), anonymous(3)],
  );
  const update = fc.record({
    value: fc.constantFrom('0', '1', '2'),
    actions: fc.nat(10),
    atATime: fc.integer({ min: 1, max: 2 }),
  });
  const last = { value: '1', actions: Number.POSITIVE_INFINITY, atATime: 1 };
  fc.assert(
    fc.property(services, fc.array(update, { maxLength: 5 }), (mounts, interrupted) => {
      const simulation = new Simulation(mounts);
      const running = () =>
        simulation.containers.filter(isLive).flatMap((each) => each.mounts.map(({ source }) => source));
      for (const { value, actions, atATime } of [...interrupted, last]) {
        const spec = {
          image: 'db',
          env: { A: value },
          ...(mounts[0]?.source === 'db' && { volumes: { '/data': 'db:/data' } }),
        };
        const desired = {
          service: 'web',
          count: mounts.length,
          prefix: 's',
          spec,
          imageId: 'sha256:1',
          replace: true,
          atATime,
        };
        for (const act of simulation
          .actions(plan(simulation.containers, { services: [desired] }))
          .slice(0, actions)) {
          act();
          expect(running()).toEqual([...new Set(running())]);
        }
      }
      expect(running().sort()).toEqual(mounts.map(({ source }) => source));
      expect(simulation.containers).toHaveLength(mounts.length);
    }),
    { numRuns: 2_000 },
  );
});
