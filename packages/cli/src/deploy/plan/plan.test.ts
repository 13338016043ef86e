import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type {
  ContainerState,
  DesiredContainer,
  FoundContainer,
  Published,
  Spec,
} from '../../model/container.ts';
import { balancerName } from '../../model/names.ts';
import { foundBalancer, foundContainer } from '../../model/test-containers.ts';
import { desiredNodes } from '../desired/nodes.ts';
import type { Batch } from './batches.ts';
import { plan } from './plan.ts';
import type { Step } from './steps.ts';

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

function nodes(count: number, more: Partial<DesiredNodes> = {}): DesiredNodes {
  return {
    service: 'web',
    count,
    prefix: 's',
    spec: web,
    imageId: 'web-1',
    replace: true,
    atATime: 1,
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
  return steps.flatMap((step) => {
    switch (step.do) {
      case 'start':
        return startText(step);
      case 'replace':
        return step.batches.flatMap((batch) => [
          `${startText(batch)} !`,
          batch.old.map(({ node }) => `-${node}`).join(' '),
        ]);
      case 'replace in place':
        return [
          step.replacements.flatMap(({ old }) => old.map(({ node }) => `-${node}`)).join(' '),
          step.replacements.map(({ by }) => `+${by.node}`).join(' '),
        ];
      case 'remove':
        return step.containers.map(({ node }) => `-${node}`).join(' ');
      default:
        return `keep ${step.container.node}`;
    }
  });
}

function startText({ create, start }: Pick<Batch, 'create' | 'start'>): string {
  return [...create.map(({ node }) => `+${node}`), ...start.map(({ node }) => `^${node}`)].join(' ');
}

function planned(found: readonly FoundContainer[], desired: DesiredCluster): string[] {
  return texts(plan(found, desired));
}

describe('web nodes', () => {
  it('start at once in a new cluster, together with the balancers', () => {
    expect(planned([], { balancers: balancers([ports(0)]), services: [nodes(2)] })).toEqual(['+ha +s1 +s2']);
  });

  it('are left alone when nothing differs', () => {
    const found = [balancer('ha', ports(0)), backend('s1'), backend('s2')];
    expect(planned(found, { balancers: balancers([ports(0)]), services: [nodes(2)] })).toEqual([]);
  });

  it.each([
    ['fills the lowest free names', ['s2', 's5'], 4, ['+s1 +s3']],
    ['takes the highest numbers away', ['s1', 's2', 's10'], 1, ['-s2 -s10']],
    ['counts names, not letters', ['s2', 's10', 's11'], 2, ['-s11']],
  ])('%s', (_what, names, count, steps) => {
    expect(
      planned(
        names.map((name) => backend(name)),
        { services: [nodes(count)] },
      ),
    ).toEqual(steps);
  });

  it('are started again when they were stopped', () => {
    const found = [backend('s1', web, 'exited'), backend('s2')];
    expect(planned(found, { services: [nodes(2)] })).toEqual(['^s1']);
  });

  it('are kept when they run, rather than stopped ones', () => {
    const found = [backend('s1', web, 'exited'), backend('s2')];
    expect(planned(found, { services: [nodes(1)] })).toEqual(['-s1']);
  });
});

describe('a new image or environment', () => {
  const found = [backend('s1'), backend('s2'), backend('s3')];

  it('starts a new node before it removes an old one, one at a time', () => {
    const steps = planned(found, { services: [nodes(3, { imageId: 'web-2' })] });
    expect(steps).toEqual(['+s4 !', '-s1', '+s5 !', '-s2', '+s6 !', '-s3']);
  });

  it('is rolled out several nodes at a time when asked to', () => {
    const steps = planned(found, { services: [nodes(3, { spec: newWeb, atATime: 2 })] });
    expect(steps).toEqual(['+s4 +s5 !', '-s1 -s2', '+s6 !', '-s3']);
  });

  it('uses the first names again for the next update', () => {
    const later = [backend('s4'), backend('s5'), backend('s6')];
    const steps = planned(later, { services: [nodes(3, { imageId: 'web-2', atATime: 3 })] });
    expect(steps).toEqual(['+s1 +s2 +s3 !', '-s4 -s5 -s6']);
  });

  it('starts additional nodes at once', () => {
    const steps = planned([backend('s1')], { services: [nodes(3, { spec: newWeb })] });
    expect(steps).toEqual(['+s2 +s3', '+s4 !', '-s1']);
  });

  it('continues after an interruption', () => {
    const half = [backend('s2'), backend('s3', newWeb)];
    expect(planned(half, { services: [nodes(2, { spec: newWeb })] })).toEqual(['+s1 !', '-s2']);
  });

  it('stops no node before its successor from an interrupted update serves, and creates none twice', () => {
    const begun = { ...backend('s2', newWeb), slot: 'id-s1' };
    expect(planned([backend('s1'), begun], { services: [nodes(1, { spec: newWeb })] })).toEqual([
      '^s2',
      '-s1',
    ]);
    const three = [...found, { ...backend('s4', newWeb), slot: 'id-s1' }];
    const steps = planned(three, { services: [nodes(3, { spec: newWeb })] });
    expect(steps).toEqual(['^s4', '+s5 !', '-s2', '+s6 !', '-s3', '-s1']);
  });

  it('checks nodes from before an interruption, and keeps the stopped ones until they have served', () => {
    const first = { ...backend('s1'), state: 'exited' as const };
    const second = { ...backend('s3', newWeb), slot: 'id-s1', createdAt: new Date(1) };
    const wanted = { services: [nodes(2, { spec: newWeb })] };
    expect(planned([first, second, backend('s2')], wanted)).toEqual(['^s3 !', '-s1', '+s4 !', '-s2']);
  });

  it('replaces a bad version whose update was interrupted', () => {
    const bad = { ...backend('s2', { image: 'bad', env: {} }), slot: 'id-s1' };
    const both = [backend('s1'), bad];
    expect(planned(both, { services: [nodes(1, { spec: newWeb })] })).toEqual(['+s3 !', '-s1 -s2']);
    // Back to the version that serves.
    expect(planned(both, { services: [nodes(1)] })).toEqual(['^s1', '-s2']);
  });

  it('gives each new node the slot of the one that it replaces', () => {
    const steps = plan(found, { services: [nodes(3, { spec: newWeb, atATime: 2 })] });
    const created = steps.flatMap(createdBy);
    expect(created.map(({ slot }) => slot)).toEqual(['id-s1', 'id-s2', 'id-s3']);
  });

  it('does not start stopped nodes of the old version', () => {
    const steps = planned([backend('s1', web, 'exited')], { services: [nodes(1, { spec: newWeb })] });
    expect(steps).toEqual(['-s1', '+s1']);
  });

  it('replaces a node that keeps ending at once, with the same name', () => {
    const steps = planned([backend('s1', web, 'restarting')], { services: [nodes(1, { spec: newWeb })] });
    expect(steps).toEqual(['-s1', '+s1']);
  });

  it('has the reason for each replacement', () => {
    const env = { A: '2', B: '1' };
    const steps = plan([backend('s1', newWeb)], { services: [nodes(1, { spec: { image: 'web', env } })] });
    expect(steps).toMatchObject([{ batches: [{ why: 'environment: A, B' }] }]);
  });

  it('is not rolled out when only the number changes', () => {
    const mixed = [backend('s1'), backend('s2', newWeb)];
    expect(planned(mixed, { services: [nodes(3, { spec: newWeb, replace: false })] })).toEqual(['+s3']);
  });
});

describe('a cluster without nodes', () => {
  it('keeps a placeholder, never started, with the spec of the next nodes', () => {
    const steps = planned([backend('s1'), backend('s2')], { services: [nodes(0)] });
    expect(steps).toEqual(['-s2', 'keep s2', '-s1']);
    const placeholder = [{ ...backend('s1', web, 'created'), isPlaceholder: true as const }];
    expect(planned(placeholder, { services: [nodes(0)] })).toEqual([]);
    expect(planned(placeholder, { services: [nodes(2, { replace: false })] })).toEqual(['+s2 ^s1']);
  });

  it('keeps another image when that is wanted for later', () => {
    const placeholder = [backend('s1', web, 'created')];
    expect(planned(placeholder, { services: [nodes(0, { spec: newWeb })] })).toEqual(['keep s2', '-s1']);
  });
});

describe('balancers', () => {
  it('are not changed unless desired ones are given', () => {
    expect(planned([balancer('ha', ports(0))], { services: [nodes(0, { replace: false })] })).toEqual([
      'keep s1',
    ]);
  });

  it('are replaced one after the other, each by the same name', () => {
    const found = [balancer('ha', ports(0)), balancer('ha2', ports(1)), backend('s1')];
    const wanted = { balancers: balancers([ports(0), ports(1)], 'ha:2'), services: [nodes(1)] };
    expect(planned(found, wanted)).toEqual(['-ha', '+ha', '-ha2', '+ha2']);
  });

  it('are removed together first when ports move between them', () => {
    const found = [balancer('ha', ports(0)), balancer('ha2', ports(1)), backend('s1')];
    const wanted = { balancers: balancers([ports(1), ports(2)]), services: [nodes(1)] };
    expect(planned(found, wanted)).toEqual(['-ha -ha2', '+ha +ha2']);
  });

  it('are removed when fewer are wanted', () => {
    const found = [balancer('ha', ports(0)), balancer('ha2', ports(1)), backend('s1')];
    expect(planned(found, { balancers: balancers([ports(0)]), services: [nodes(1)] })).toEqual(['-ha2']);
  });

  it('are started again when one of their port holders is not running', () => {
    const found = [{ ...balancer('ha', ports(0)), closedPorts: [{ address: '127.0.0.1', port: 8080 }] }];
    expect(planned(found, { balancers: balancers([ports(0)]), services: [] })).toEqual(['^ha']);
  });

  it.each<[string, ContainerState | undefined, string[]]>([
    ['at once if the first balancer serves', 'running', ['-ha-next']],
    ['once the first balancer runs again', 'exited', ['^ha', '-ha-next']],
    ['once the first balancer exists again', undefined, ['+ha', '-ha-next']],
  ])('lose the stand-in of an interrupted command %s', (_, state, steps) => {
    const found = [balancer('ha-next', ports(0)), ...(state ? [{ ...balancer('ha', ports(0)), state }] : [])];
    expect(planned(found, { balancers: balancers([ports(0)]), services: [] })).toEqual(steps);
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
  expect(planned(found, { services: [], sidecars })).toEqual(['-shop', '+shop']);
});

describe('several services', () => {
  const of = (service: string, each: FoundContainer): FoundContainer => ({ ...each, service });
  const shop = (count: number, more: Partial<DesiredNodes> = {}) =>
    nodes(count, { service: 'shop', prefix: 'shop', ...more });

  it('start together, each with its own names', () => {
    expect(planned([], { services: [nodes(2), shop(1)] })).toEqual(['+s1 +s2 +shop1']);
  });

  it('are changed independently', () => {
    const found = [backend('s1'), of('shop', backend('shop1')), of('shop', backend('shop2'))];
    expect(planned(found, { services: [shop(1)] })).toEqual(['-shop2']);
    expect(planned(found, { services: [nodes(0)] })).toEqual(['keep s2', '-s1']);
    expect(planned(found, { services: [shop(2, { imageId: 'web-2' })] })).toEqual([
      '+shop3 !',
      '-shop1',
      '+shop4 !',
      '-shop2',
    ]);
  });

  it('never get the same name, also with similar prefixes', () => {
    const found = [of('shop', backend('s1')), backend('s2')];
    const both = { prefix: 's', imageId: 'web-2' };
    expect(planned(found, { services: [nodes(1, both), shop(1, both)] })).toEqual([
      '+s3 !',
      '-s2',
      '+s4 !',
      '-s1',
    ]);
  });

  it('are replaced when their routes change, with that reason', () => {
    const spec = { ...web, service: 'shop', routes: ['/shop'] };
    const found = [of('shop', backend('shop1', spec))];
    const steps = plan(found, { services: [shop(1, { spec: { ...spec, routes: ['/shop', '/cart'] } })] });
    expect(texts(steps)).toEqual(['+shop2 !', '-shop1']);
    expect(steps).toMatchObject([{ batches: [{ why: 'routes /shop -> /shop, /cart' }] }]);
  });
});

/** The single actions of a plan. An interruption may come between any two of them. */
interface Action extends Partial<Pick<Batch, 'create' | 'start'>> {
  readonly stop?: readonly FoundContainer[];
  readonly remove?: readonly FoundContainer[];
}

function actionsOf(steps: readonly Step[]): Action[] {
  return steps.flatMap((step): Action[] => {
    if (step.do === 'start') return [step];
    if (step.do === 'remove') return [{ remove: step.containers }];
    // Balancers, sidecars and placeholders are no part of these clusters.
    if (step.do !== 'replace') return [];
    const batches = step.batches.flatMap(({ create, start, old }) => [{ create, start }, { stop: old }]);
    return [...batches, { remove: step.batches.flatMap(({ old }) => old) }];
  });
}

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
      const wanted = { services: [nodes(count, { spec: newWeb, atATime })] };
      const serving = new Map(
        found
          .filter(({ state: now }) => now === 'running' || now === 'paused')
          .map((each) => [each.node, each]),
      );
      const least = Math.min(count, serving.size);
      for (const { create = [], start = [], stop = [], remove = [] } of actionsOf(plan(found, wanted))) {
        for (const { node, spec } of create) {
          expect(serving.has(node)).toBe(false);
          serving.set(node, backend(node, spec));
        }
        for (const each of start) serving.set(each.node, { ...each, state: 'running' });
        for (const { node } of [...stop, ...remove]) serving.delete(node);
        expect(serving.size).toBeGreaterThanOrEqual(least);
      }
      expect(serving.size).toBe(count);
      const end = [...serving.values()];
      expect(end.every(({ spec }) => spec === newWeb)).toBe(true);
      expect(plan(end, wanted)).toEqual([]);
    }),
  );
});

/** The containers after so many actions. Those that were being created at an interruption exist. */
function after(actions: readonly Action[], found: readonly FoundContainer[]): FoundContainer[] {
  const existing = new Map(found.map((each) => [each.node, each]));
  for (const { create = [], start = [], stop = [], remove = [] } of actions) {
    for (const { node, spec, slot } of create) {
      lastId += 1;
      const id = `${node}-${lastId}`;
      existing.set(node, { ...backend(node, spec), id, slot: slot ?? id, createdAt: new Date(lastId) });
    }
    for (const each of start) existing.set(each.node, { ...each, state: 'running' });
    for (const each of stop) existing.set(each.node, { ...each, state: 'exited' });
    for (const { node } of remove) existing.delete(node);
  }
  return [...existing.values()];
}
let lastId = 0;

it('keeps the number of nodes, wherever and however often updates are interrupted', () => {
  const interrupted = fc.record({ env: fc.constantFrom('1', '2', '3'), actions: fc.nat(8) });
  const wish = fc.record({ count: fc.integer({ min: 1, max: 4 }), atATime: fc.integer({ min: 1, max: 3 }) });
  fc.assert(
    fc.property(wish, fc.array(interrupted, { maxLength: 5 }), ({ count, atATime }, interruptions) => {
      let found = Array.from({ length: count }, (_, index) => backend(`s${index + 1}`));
      for (const { env, actions } of [...interruptions, { env: '1', actions: Number.POSITIVE_INFINITY }]) {
        const { count: counted, spec } = desiredNodes('web', { env: { A: env } }, found);
        expect(counted).toBe(count);
        const wanted = nodes(counted, { spec: { image: spec.image, env: spec.env }, atATime });
        found = after(actionsOf(plan(found, { services: [wanted] })).slice(0, actions), found);
      }
      expect(found.map(({ spec }) => spec?.env)).toEqual(Array(count).fill({ A: '1' }));
    }),
  );
});

it.each([
  ['fewer nodes', nodes(1), ['-s2']],
  ['no nodes', nodes(0), ['-s2', 'keep s2', '-s1']],
  ['other nodes', nodes(2, { spec: newWeb }), ['+s4 !', '-s1', '+s5 !', '-s2']],
])('sidecars are left alone, and keep their names, when %s are wanted', (_, wanted, steps) => {
  const sidecar = backend('s3', { ...web, app: { name: 'shop', connected: true } });
  expect(texts(plan([backend('s1'), backend('s2'), sidecar], { services: [wanted] }))).toEqual(steps);
});

it('scales down by removing stopped nodes first, then unavailable ones', () => {
  const found = [backend('s1', web, 'exited'), backend('s2'), backend('s3')];
  const scaleTo = (count: number) =>
    texts(plan(found, { services: [nodes(count, { unavailable: new Set(['s2']) })] }));
  expect(scaleTo(2)).toEqual(['-s1']);
  expect(scaleTo(1)).toEqual(['-s2 -s1']);
});
