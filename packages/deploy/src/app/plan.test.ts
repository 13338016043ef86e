import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Step } from '../execute/steps.ts';
import { startedBy } from '../execute/steps.ts';
import type {
  ContainerState,
  DesiredContainer,
  FoundContainer,
  Published,
  Spec,
} from '../model/container.ts';
import { balancerName } from '../model/names.ts';
import { foundBalancer, foundContainer } from '../model/test-containers.ts';
import type { DesiredApp } from '../plan/desired.ts';
import { operationsOf, planFor } from '../plan/test-plans.ts';
import type { Workload } from '../state/workload.ts';

const web: Spec = { image: 'web', env: {} };
const newWeb: Spec = { image: 'web', env: { A: '1' } };

function backend(node: string, spec = web, state: ContainerState = 'running'): FoundContainer {
  return foundContainer(node, { imageId: 'web-1', spec, state });
}

function balancer(node: string, published: Published): FoundContainer {
  return { ...foundBalancer(node, published), imageId: 'ha-1' };
}

function ports(index: number, http = 8080): Published {
  return { bind: '127.0.0.1', http: http + index, stats: 1936 + index };
}

function nodes(count: number, more: Partial<Workload> = {}): Workload {
  return {
    service: 'web',
    count,
    prefix: 's',
    spec: web,
    imageId: 'web-1',
    role: 'backend',
    dependsOn: [],
    strategy: { atATime: 1 },
    ...more,
  };
}

function balancers(all: readonly Published[], image = 'rollcall/haproxy'): DesiredContainer[] {
  return all.map((published, index) => ({
    node: balancerName(index),
    role: 'balancer',
    spec: { image, env: {}, published },
    imageId: 'ha-1',
  }));
}

/** Steps as short texts: `+s1` created, `^s1` started, `-s1` removed; `!` before others are replaced. */
function texts(steps: readonly Step[]): string[] {
  const marked = (mark: string, all: readonly { node: string }[]) => all.map(({ node }) => `${mark}${node}`);
  return steps.flatMap(({ operations, baseline, rollback }) =>
    operations.flatMap((operation) => {
      if (operation.do === 'start')
        return [
          ...marked('+', operation.create),
          ...marked('^', operation.start),
          ...(baseline ? ['!'] : []),
        ].join(' ');
      if (operation.do === 'call' && operation.name === 'vacate')
        return `-${rollback?.subject?.replace(', ', ' -')}`;
      return 'containers' in operation
        ? marked(operation.do === 'create' ? 'keep ' : '-', operation.containers).join(' ')
        : [];
    }),
  );
}

function planned(found: readonly FoundContainer[], desired: DesiredApp): string[] {
  return texts(planFor(found, desired).steps);
}

describe('web nodes', () => {
  it('start at once in a new cluster, together with the balancers', () => {
    expect(planned([], { balancers: balancers([ports(0)]), workloads: [nodes(2)] })).toEqual(['+ha +s1 +s2']);
  });

  it('are left alone when nothing differs', () => {
    const found = [balancer('ha', ports(0)), backend('s1'), backend('s2')];
    expect(planned(found, { balancers: balancers([ports(0)]), workloads: [nodes(2)] })).toEqual([]);
  });

  it.each([
    ['fills the lowest free names', ['s2', 's5'], 4, ['+s1 +s3']],
    ['takes the highest numbers away', ['s1', 's2', 's10'], 1, ['-s2 -s10']],
    ['counts names, not letters', ['s2', 's10', 's11'], 2, ['-s11']],
  ])('%s', (_what, names, count, steps) => {
    expect(
      planned(
        names.map((name) => backend(name)),
        { workloads: [nodes(count)] },
      ),
    ).toEqual(steps);
  });

  it('are started again when they were stopped', () => {
    const found = [backend('s1', web, 'exited'), backend('s2')];
    expect(planned(found, { workloads: [nodes(2)] })).toEqual(['^s1']);
  });

  it('are kept when they run, rather than stopped ones', () => {
    const found = [backend('s1', web, 'exited'), backend('s2')];
    expect(planned(found, { workloads: [nodes(1)] })).toEqual(['-s1']);
  });
});

describe('a new image or environment', () => {
  const found = [backend('s1'), backend('s2'), backend('s3')];

  it('starts a new node before it removes an old one, one at a time', () => {
    const steps = planned(found, { workloads: [nodes(3, { imageId: 'web-2' })] });
    expect(steps).toEqual(['+s4 !', '-s1', '+s5 !', '-s2', '+s6 !', '-s3']);
  });

  it('is rolled out several nodes at a time when asked to', () => {
    const steps = planned(found, { workloads: [nodes(3, { spec: newWeb, strategy: { atATime: 2 } })] });
    expect(steps).toEqual(['+s4 +s5 !', '-s1 -s2', '+s6 !', '-s3']);
  });

  it('uses the first names again for the next update', () => {
    const later = [backend('s4'), backend('s5'), backend('s6')];
    const steps = planned(later, { workloads: [nodes(3, { imageId: 'web-2', strategy: { atATime: 3 } })] });
    expect(steps).toEqual(['+s1 +s2 +s3 !', '-s4 -s5 -s6']);
  });

  it('starts additional nodes at once', () => {
    const steps = planned([backend('s1')], { workloads: [nodes(3, { spec: newWeb })] });
    expect(steps).toEqual(['+s2 +s3', '+s4 !', '-s1']);
  });

  it('continues after an interruption', () => {
    const half = [backend('s2'), backend('s3', newWeb)];
    expect(planned(half, { workloads: [nodes(2, { spec: newWeb })] })).toEqual(['+s1 !', '-s2']);
  });

  it('stops no node before its successor from an interrupted update serves, and creates none twice', () => {
    const begun = { ...backend('s2', newWeb), slot: 'id-s1' };
    expect(planned([backend('s1'), begun], { workloads: [nodes(1, { spec: newWeb })] })).toEqual([
      '^s2',
      '-s1',
    ]);
    const three = [...found, { ...backend('s4', newWeb), slot: 'id-s1' }];
    const steps = planned(three, { workloads: [nodes(3, { spec: newWeb })] });
    expect(steps).toEqual(['^s4', '+s5 !', '-s2', '+s6 !', '-s3', '-s1']);
  });

  it('checks nodes from before an interruption, and keeps the stopped ones until they have served', () => {
    const first = { ...backend('s1'), state: 'exited' as const };
    const second = { ...backend('s3', newWeb), slot: 'id-s1', createdAt: new Date(1) };
    const wanted = { workloads: [nodes(2, { spec: newWeb })] };
    expect(planned([first, second, backend('s2')], wanted)).toEqual(['^s3 !', '-s1', '+s4 !', '-s2']);
  });

  it('replaces a bad version whose update was interrupted', () => {
    const bad = { ...backend('s2', { image: 'bad', env: {} }), slot: 'id-s1' };
    const both = [backend('s1'), bad];
    expect(planned(both, { workloads: [nodes(1, { spec: newWeb })] })).toEqual(['+s3 !', '-s1 -s2']);
    // Back to the version that serves.
    expect(planned(both, { workloads: [nodes(1)] })).toEqual(['^s1', '-s2']);
  });

  it('gives each new node the slot of the one that it replaces', () => {
    const { steps } = planFor(found, { workloads: [nodes(3, { spec: newWeb, strategy: { atATime: 2 } })] });
    const created = startedBy(steps).create;
    expect(created.map(({ slot }) => slot)).toEqual(['id-s1', 'id-s2', 'id-s3']);
  });

  it('does not start stopped nodes of the old version', () => {
    const steps = planned([backend('s1', web, 'exited')], { workloads: [nodes(1, { spec: newWeb })] });
    expect(steps).toEqual(['-s1', '+s1']);
  });

  it('replaces a node that keeps ending at once, with the same name', () => {
    const steps = planned([backend('s1', web, 'restarting')], { workloads: [nodes(1, { spec: newWeb })] });
    expect(steps).toEqual(['-s1', '+s1']);
  });

  it('has the reason for each replacement', () => {
    const env = { A: '2', B: '1' };
    const { steps } = planFor([backend('s1', newWeb)], {
      workloads: [nodes(1, { spec: { image: 'web', env } })],
    });
    expect(operationsOf(steps).at(-1)).toMatchObject({ why: 'environment: A, B' });
  });

  it('is not rolled out when only the number changes', () => {
    const mixed = [backend('s1'), backend('s2', newWeb)];
    expect(planned(mixed, { workloads: [nodes(3, { spec: newWeb, keepsOutdated: true })] })).toEqual(['+s3']);
  });
});

describe('a cluster without nodes', () => {
  it('keeps a placeholder, never started, with the spec of the next nodes', () => {
    const steps = planned([backend('s1'), backend('s2')], { workloads: [nodes(0)] });
    expect(steps).toEqual(['keep s3', '-s1 -s2']);
    const placeholder = [{ ...backend('s1', web, 'created'), isPlaceholder: true as const }];
    expect(planned(placeholder, { workloads: [nodes(0)] })).toEqual([]);
    expect(planned(placeholder, { workloads: [nodes(2, { keepsOutdated: true })] })).toEqual(['+s2 ^s1']);
  });

  it('keeps another image when that is wanted for later', () => {
    const placeholder = [backend('s1', web, 'created')];
    expect(planned(placeholder, { workloads: [nodes(0, { spec: newWeb })] })).toEqual(['keep s2', '-s1']);
  });
});

describe('balancers', () => {
  it('are not changed unless desired ones are given', () => {
    expect(planned([balancer('ha', ports(0))], { workloads: [nodes(0, { keepsOutdated: true })] })).toEqual([
      'keep s1',
    ]);
  });

  it('are replaced one after the other, each by the same name', () => {
    const found = [balancer('ha', ports(0)), balancer('ha2', ports(1)), backend('s1')];
    const wanted = { balancers: balancers([ports(0), ports(1)], 'ha:2'), workloads: [nodes(1)] };
    expect(planned(found, wanted)).toEqual(['+ha-next', '-ha', '+ha', '-ha2', '+ha2']);
  });

  it('are removed together first when ports move between them', () => {
    const found = [balancer('ha', ports(0)), balancer('ha2', ports(1)), backend('s1')];
    const wanted = { balancers: balancers([ports(1), ports(2)]), workloads: [nodes(1)] };
    expect(planned(found, wanted)).toEqual(['+ha-next', '-ha -ha2', '+ha +ha2']);
  });

  it('are removed when fewer are wanted', () => {
    const found = [balancer('ha', ports(0)), balancer('ha2', ports(1)), backend('s1')];
    expect(planned(found, { balancers: balancers([ports(0)]), workloads: [nodes(1)] })).toEqual(['-ha2']);
  });

  it('are started again when one of their port holders is not running', () => {
    const found = [{ ...balancer('ha', ports(0)), closedPorts: [{ address: '127.0.0.1', port: 8080 }] }];
    expect(planned(found, { balancers: balancers([ports(0)]), workloads: [] })).toEqual(['^ha']);
  });

  it.each<[string, ContainerState | undefined, string[]]>([
    ['at once if the first balancer serves', 'running', ['-ha-next']],
    ['once the first balancer runs again', 'exited', ['^ha', '-ha-next']],
    ['once the first balancer exists again', undefined, ['+ha', '-ha-next']],
  ])('lose the stand-in of an interrupted command %s', (_, state, steps) => {
    const found = [balancer('ha-next', ports(0)), ...(state ? [{ ...balancer('ha', ports(0)), state }] : [])];
    expect(planned(found, { balancers: balancers([ports(0)]), workloads: [] })).toEqual(steps);
  });
});

it('sidecars that run are replaced by the same name when they differ', () => {
  const spec: Spec = { image: 'rollcall/sidecar', env: {}, app: { name: 'shop', connected: true } };
  const sidecar = (node: string, imageId: string, state?: ContainerState) => ({
    ...backend(node, spec, state),
    imageId,
  });
  const found = [sidecar('shop', 'old'), sidecar('mail', 'new'), sidecar('away', 'old', 'exited')];
  const sidecars = found.map(({ node, role }) => ({ node, role, spec, imageId: 'new' }));
  expect(planned(found, { workloads: [], sidecars })).toEqual(['-shop', '+shop']);
});

describe('several services', () => {
  const of = (service: string, each: FoundContainer): FoundContainer => ({ ...each, service });
  const shop = (count: number, more: Partial<Workload> = {}) =>
    nodes(count, { service: 'shop', prefix: 'shop', ...more });

  it('start together, each with its own names', () => {
    expect(planned([], { workloads: [nodes(2), shop(1)] })).toEqual(['+s1 +s2 +shop1']);
  });

  it('are changed independently', () => {
    const found = [backend('s1'), of('shop', backend('shop1')), of('shop', backend('shop2'))];
    expect(planned(found, { workloads: [shop(1)] })).toEqual(['-shop2']);
    expect(planned(found, { workloads: [nodes(0)] })).toEqual(['keep s2', '-s1']);
    expect(planned(found, { workloads: [shop(2, { imageId: 'web-2' })] })).toEqual([
      '+shop3 !',
      '-shop1',
      '+shop4 !',
      '-shop2',
    ]);
  });

  it('never get the same name, also with similar prefixes', () => {
    const found = [of('shop', backend('s1')), backend('s2')];
    const both = { prefix: 's', imageId: 'web-2' };
    expect(planned(found, { workloads: [nodes(1, both), shop(1, both)] })).toEqual([
      '+s3 !',
      '-s2',
      '+s4 !',
      '-s1',
    ]);
  });

  it('are replaced when their routes change, with that reason', () => {
    const spec = { ...web, service: 'shop', routes: ['/shop'] };
    const found = [of('shop', backend('shop1', spec))];
    const { steps } = planFor(found, {
      workloads: [shop(1, { spec: { ...spec, routes: ['/shop', '/cart'] } })],
    });
    expect(texts(steps)).toEqual(['+shop2 !', '-shop1']);
    expect(operationsOf(steps).at(-1)).toMatchObject({ why: 'routes /shop -> /shop, /cart' });
  });
});

const state = fc.constantFrom<ContainerState>('running', 'exited', 'created', 'paused');
const anyCluster = fc.uniqueArray(
  fc.record({ number: fc.integer({ min: 1, max: 9 }), spec: fc.constantFrom(web, newWeb), state }),
  { selector: ({ number }) => number, maxLength: 9 },
);

it('always ends as desired, and never has fewer nodes serving meanwhile than before or desired', () => {
  const wish = fc.record({ count: fc.integer({ min: 1, max: 9 }), atATime: fc.integer({ min: 1, max: 4 }) });
  fc.assert(
    fc.property(anyCluster, wish, (some, { count, atATime }) => {
      const found = some.map((each) => backend(`s${each.number}`, each.spec, each.state));
      const wanted = { workloads: [nodes(count, { spec: newWeb, strategy: { atATime } })] };
      const serving = new Map(
        found
          .filter(({ state: now }) => now === 'running' || now === 'paused')
          .map((each) => [each.node, each]),
      );
      const least = Math.min(count, serving.size);
      for (const operation of operationsOf(planFor(found, wanted).steps)) {
        const { create, start } = startedBy([{ operations: [operation] }]);
        for (const { node, spec } of create) {
          expect(serving.has(node)).toBe(false);
          serving.set(node, backend(node, spec));
        }
        for (const each of start) serving.set(each.node, { ...each, state: 'running' });
        for (const { node } of 'containers' in operation ? operation.containers : []) serving.delete(node);
        expect(serving.size).toBeGreaterThanOrEqual(least);
      }
      expect(serving.size).toBe(count);
      const end = [...serving.values()];
      expect(end.every(({ spec }) => spec === newWeb)).toBe(true);
      expect(planFor(end, wanted).steps).toEqual([]);
    }),
  );
});

it.each([
  ['fewer nodes', nodes(1), ['-s2']],
  ['no nodes', nodes(0), ['keep s4', '-s1 -s2']],
  ['other nodes', nodes(2, { spec: newWeb }), ['+s4 !', '-s1', '+s5 !', '-s2']],
])('sidecars are left alone, and keep their names, when %s are wanted', (_, wanted, steps) => {
  const sidecar = backend('s3', { ...web, app: { name: 'shop', connected: true } });
  expect(planned([backend('s1'), backend('s2'), sidecar], { workloads: [wanted] })).toEqual(steps);
});

it('scales down by removing stopped nodes first, then unavailable ones', () => {
  const found = [backend('s1', web, 'exited'), backend('s2'), backend('s3')];
  const scaleTo = (count: number) =>
    texts(planFor(found, { workloads: [nodes(count)] }, { unavailable: new Set(['s2']) }).steps);
  expect(scaleTo(2)).toEqual(['-s1']);
  expect(scaleTo(1)).toEqual(['-s2 -s1']);
});
