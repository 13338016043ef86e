import type { Member, View } from '@rollcall/membership';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { BalancerError } from '../errors.ts';
import { backend, TestReachability, viewOf } from '../examples.ts';
import { InMemoryHaproxy } from '../haproxy/in-memory-haproxy.ts';
import type { NodeEvent } from '../history/server-events.ts';
import { Lock } from '../lock.ts';
import { keyOf } from '../server.ts';
import { planSteps } from './plan.ts';
import { type BalancerState, Reconciler } from './reconciler.ts';
import { withSmallestWeights } from './weights.ts';

const RUNS = { numRuns: 40 };

const name = fc.constantFrom('s1', 's2', 's3', 's4', 's5');
const mostly = <const T>(usual: T, ...others: T[]) => fc.constantFrom(usual, usual, usual, ...others);
const member = fc
  .tuple(
    name,
    fc.record({
      status: mostly('alive', 'leaving', 'left', 'failed'),
      state: mostly('ready', 'starting', 'draining'),
      service: mostly('web', 'shop'),
      boot: mostly('b1', 'b2'),
      weight: mostly(100, 50),
      release: mostly('r1', 'r2'),
    }),
    mostly<object>({}, { protocol: 'h2c' }, { address: '10.0.0.1' }, { settings: 'allow-from=cluster' }),
  )
  .map(([node, tags, more]) => backend(node, { ...tags, ...more }));
const change = fc.oneof(
  { weight: 6, arbitrary: fc.record({ do: fc.constant('announce'), member }) },
  fc.record({ do: fc.constantFrom('reap', 'drain', 'cut-off', 'reconnect'), name }),
  fc.record({ do: fc.constantFrom('wait', 'reject-step', 'reload') }),
);
const rounds = fc.array(
  fc.record({ changes: fc.array(change, { maxLength: 3 }), mayReadLater: mostly(true, false) }),
  { minLength: 5, maxLength: 25, size: 'max' },
);
type Change = typeof change extends fc.Arbitrary<infer T> ? T : never;

/** A reconciler with its surroundings. */
class Scene {
  readonly haproxy = new InMemoryHaproxy();
  readonly events: NodeEvent[] = [];
  readonly reconciler: Reconciler;
  readonly #nodes = new TestReachability();
  readonly #members = new Map<string, Member>();
  readonly #present: (view: View) => View;
  #now = 0;

  constructor(present: (view: View) => View = (view) => view) {
    this.#present = present;
    this.haproxy.configured = new Set(['web', 'shop']);
    this.reconciler = this.start({ registered: [], away: [] });
  }

  start({ registered, away }: Pick<BalancerState, 'registered' | 'away'>): Reconciler {
    const members = () => [...this.#members.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
    return new Reconciler({
      haproxy: this.haproxy,
      view: () => this.#present(viewOf(...members())),
      self: { name: 'ha', ports: [80] },
      failedGraceMs: 30_000,
      lock: new Lock(),
      log: { debug() {}, info() {}, warn() {}, error() {} },
      now: () => this.#now,
      nodes: this.#nodes,
      registered,
      away,
      onEvent: (event) => this.events.push(event),
      unavailable: () => new Map(),
      inMaintenance: () => new Set(),
    });
  }

  apply(change: Change): void {
    if (change.do === 'announce') this.#members.set(change.member.name, change.member);
    else if (change.do === 'reap') this.#members.delete(change.name);
    else if (change.do === 'drain') this.reconciler.drain(change.name, 'b1');
    else if (change.do === 'cut-off') this.#nodes.unreachable.set(change.name, 'is cut off');
    else if (change.do === 'reconnect') this.#nodes.unreachable.delete(change.name);
    else if (change.do === 'wait') this.#now += 20_000;
    else if (change.do === 'reload') this.haproxy.worker += 1;
    else this.haproxy.nextFailure = new BalancerError('STEP_REFUSED', 'rejected');
  }
}

it('reusing the results for unchanged members has no effect on the state or the events', async () => {
  const property = fc.asyncProperty(rounds, async (all) => {
    const reusing = new Scene();
    // Every member is a new object in every view, so nothing can be reused.
    const recomputing = new Scene(structuredClone);
    for (const { changes, mayReadLater } of all) {
      for (const scene of [reusing, recomputing]) {
        for (const each of changes) scene.apply(each);
        await scene.reconciler.reconcile({ mayReadLater });
      }
      expect(reusing.reconciler.state).toEqual(recomputing.reconciler.state);
      expect(reusing.events).toEqual(recomputing.events);
    }
  });
  await fc.assert(property, RUNS);
});

it('a reconciliation that does not read HAProxy leaves nothing to do but deletions', async () => {
  const property = fc.asyncProperty(rounds, async (all) => {
    const scene = new Scene();
    const { haproxy, reconciler } = scene;
    for (const { changes, mayReadLater } of all) {
      // A reload would change the protocols, which the in-memory HAProxy does not imitate.
      for (const each of changes) if (each.do !== 'reload') scene.apply(each);
      haproxy.readings = 0;
      const state = await reconciler.reconcile({ mayReadLater });
      if (haproxy.readings > 0 || state.problem) continue;
      const desired = withSmallestWeights(state.desired).map((server) => ({
        ...server,
        isOutdated: haproxy.servers.get(keyOf(server))?.protocol !== server.protocol,
      }));
      const steps = planSteps({ desired, routeMap: state.routing.routeMap, current: haproxy });
      expect(steps.filter((step) => step.do !== 'delete')).toEqual([]);
    }
  });
  await fc.assert(property, RUNS);
});

it('a long-lived reconciler reaches the same state as a fresh one', async () => {
  const property = fc.asyncProperty(rounds, async (all) => {
    const scene = new Scene();
    const { haproxy, reconciler } = scene;
    for (const { changes, mayReadLater } of all) {
      for (const each of changes) scene.apply(each);
      await reconciler.reconcile({ mayReadLater });
    }
    haproxy.nextFailure = undefined;
    // Drain requests and the addresses of former members expire, and a fresh reconciler knows neither.
    for (let pass = 0; pass < 4; pass += 1) {
      scene.apply({ do: 'wait' });
      await reconciler.reconcile();
    }
    const fresh = scene.start(structuredClone(reconciler.state));
    expect(await fresh.reconcile()).toEqual(reconciler.state);
    expect(fresh.changes).toBe(0);
  });
  await fc.assert(property, RUNS);
});
