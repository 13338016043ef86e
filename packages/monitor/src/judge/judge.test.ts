import type { BackendState } from '@rollcall/membership';
import type { Run, ScheduleStatus } from '@rollcall/schedule';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type {
  BalancerState,
  HostStatus,
  Observation,
  Report,
  SeenContainer,
  SeenNode,
} from '../observe/observation.ts';
import type { Expected } from '../protocol.ts';
import { NEW_STATE, type State } from '../state.ts';
import { HOUR, MINUTE } from './finding.ts';
import { withRecovery } from './incidents.ts';
import { judge, NO_MEMORY } from './judge.ts';

const START = Date.UTC(2026, 0);
const REPORT = { isHealthy: true, isDrained: false };
const WEB = { kind: 'service' as const, service: 'web', nodes: ['s1'] };
const DB = {
  kind: 'container' as const,
  service: 'db',
  containers: [{ id: 'id', name: 'shop-db', ports: [5432] }],
};
const HOSTS = {
  host: 'one',
  balancers: [
    { node: 'ha', host: 'one' },
    { node: 'ha2', host: 'two' },
  ],
};

const disk = (freeGb: number, gb = 100) => ({
  bytes: gb * 1e9,
  freeBytes: freeGb * 1e9,
  inodes: 0,
  freeInodes: 0,
});
const web = (name = 's1', state: BackendState = 'ready', report: Partial<Report> = {}): SeenNode => ({
  name,
  tags: { role: 'backend', boot: 'b', service: 'web', port: 80, state, weight: 1, check: { by: 'tcp' } },
  report: { ...REPORT, ...report },
});
const worker = (name: string, report?: Partial<Report>): SeenNode => ({
  name,
  tags: { role: 'app', boot: 'b' },
  report: report && { ...REPORT, ...report },
});
const balancer = (
  name: string,
  state: Partial<BalancerState> = {},
  report: Partial<Report> = {},
): SeenNode => ({
  name,
  tags: { role: 'balancer', boot: 'b' },
  report: { ...REPORT, closed: [], ...report },
  state: { servers: [], services: [], requests: [], ...state },
});
const db = (state: SeenContainer['state'], more: Partial<SeenContainer> = {}) => ({
  containers: new Map([['id', { state, hasExited: false, uptime: 1, starts: 1, ...more }]]),
});

type Scene = Partial<Observation> & { readonly isQuiet?: boolean; readonly unaffected?: string[] };

class Timeline {
  state: State;
  #memory = NO_MEMORY;
  #now = START;

  constructor(expected: Partial<Expected>) {
    this.state = { ...NEW_STATE, expected: { services: [], balancers: [], ...expected } };
  }

  /** Returns the messages of this many checks. */
  pass(checks: number, scene: Scene | ((check: number) => Scene) = {}): string[] {
    return Array.from({ length: checks }).flatMap((_, check) => {
      this.#now += 10_000;
      const {
        isQuiet = false,
        unaffected = [],
        ...given
      } = typeof scene === 'function' ? scene(check) : scene;
      const seen = { now: this.#now, nodes: [], containers: new Map(), disks: [disk(50)], ...given };
      const { state, memory, notices } = judge(this.state, this.#memory, {
        seen,
        isQuiet,
        unaffected,
        intervalMs: 10_000,
      });
      [this.state, this.#memory] = [state, memory];
      return notices.map(({ status, kind, subject = '' }) => `${status} ${kind} ${subject}`.trim());
    });
  }

  problems(): string[] {
    return this.state.incidents.map((each) => withRecovery(each, this.#memory.streaks).text);
  }

  replaceMonitor(): void {
    this.state = JSON.parse(JSON.stringify(this.state));
    this.#memory = NO_MEMORY;
  }
}

describe('a service', () => {
  it('has messages that alternate and match what was seen, across any commands and replacements', () => {
    const period = fc.record({
      checks: fc.integer({ min: 1, max: 12 }),
      state: fc.constantFrom('responding', 'stopped', 'unknown'),
      isQuiet: fc.boolean(),
      isReplaced: fc.boolean(),
    });
    fc.assert(
      fc.property(fc.array(period, { maxLength: 14, size: 'max' }), (periods) => {
        const app = new Timeline({ services: [DB] });
        const messages = periods.flatMap(({ checks, state, isQuiet, isReplaced }) => {
          if (isReplaced) app.replaceMonitor();
          const sent = app.pass(checks, { ...db(state), isQuiet });
          const allowed = { responding: ['resolved down db'], stopped: ['firing down db'], unknown: [] }[
            state
          ];
          expect([[], allowed]).toContainEqual(sent);
          if (state === 'stopped' && checks >= 4 && !isQuiet) expect(app.state.incidents).toHaveLength(1);
          return sent;
        });
        messages.push(...app.pass(HOUR, db('responding')));
        expect(messages.join('')).toMatch(/^(firing down dbresolved down db)*$/);
      }),
    );
  });

  it('that flaps for hours at any pace is announced at most four times', () => {
    const checks = fc.integer({ min: 1, max: 20 * MINUTE });
    fc.assert(
      fc.property(checks, checks, (up, down) => {
        const messages = new Timeline({ services: [WEB] }).pass(3 * HOUR, (check) => ({
          nodes: check % (up + down) < up ? [web()] : [],
        }));
        expect(messages.length).toBeLessThan(8);
      }),
      { numRuns: 20 },
    );
  });

  it('is listed as recovering only while its checks are good', () => {
    const app = new Timeline({ services: [WEB] });
    const down = 'web is down: it is not running.';
    app.pass(4);
    expect(app.problems()).toEqual([down]);
    app.pass(1, { nodes: [web()] });
    expect(app.problems()).toEqual([`Recovering from: ${down}`]);
    app.pass(1);
    expect(app.problems()).toEqual([down]);
  });

  it('may be down during a command, but not for half an hour', () => {
    const app = new Timeline({ services: [WEB] });
    expect(app.pass(29 * MINUTE, { isQuiet: true })).toEqual([]);
    expect(app.pass(MINUTE, { isQuiet: true })).toEqual(['firing down web']);
  });

  it.each([
    ['id', db('stopped'), ['firing down db']],
    ['id', db('responding', { hasExited: true }), ['firing crash-loop db']],
    ['successor', db('stopped', { hasExited: true }), []],
  ])('is judged during a command that leaves its container alone (%#)', (id, seen, messages) => {
    const app = new Timeline({ services: [WEB, DB] });
    expect(app.pass(MINUTE, { ...seen, isQuiet: true, unaffected: [id] })).toEqual(messages);
  });

  const server = (up: boolean) =>
    balancer('ha', { servers: [{ node: 's1', service: 'web', state: 'ready', up }] });
  it.each([
    ['is drained', [web('s1', 'draining')], []],
    ['is in maintenance', [balancer('ha', { services: [{ service: 'web', inMaintenance: true }] })], []],
    ['has a node with a new name', [web('s7')], []],
    ['only the balancer reaches', [server(true)], []],
    ['no balancer reaches', [web(), server(false)], ['firing down web']],
    ['fails its check', [web('s1', 'starting')], ['firing down web']],
  ])('that %s', (_, nodes, messages) => {
    expect(new Timeline({ services: [WEB] }).pass(HOUR, { nodes })).toEqual(messages);
  });

  it('that has lost a replica is announced again when it goes down', () => {
    const app = new Timeline({ services: [{ ...WEB, nodes: ['s1', 's2'] }] });
    expect(app.pass(HOUR, { nodes: [web()] })).toEqual(['firing degraded web']);
    expect(app.pass(HOUR)).toEqual(['firing down web']);
    expect(app.pass(HOUR, { nodes: [web()] })).toEqual(['resolved down web']);
  });

  it('has one crash loop, whatever the pace of its replicas and whenever the monitor is replaced', () => {
    const pace = fc.record({ period: fc.integer({ min: 1, max: 4 * MINUTE }), offset: fc.nat(30) });
    fc.assert(
      fc.property(fc.array(pace, { minLength: 1, maxLength: 3 }), fc.nat(100), (paces, replacedAt) => {
        const app = new Timeline({ services: [{ ...WEB, nodes: paces.map((_, index) => `s${index}`) }] });
        const at = (check: number) => ({
          nodes: paces.map(({ period, offset }, index) =>
            web(`s${index}`, 'ready', { lastCrash: String(Math.floor((check + offset) / period)) }),
          ),
        });
        const messages = app.pass(replacedAt, at);
        app.replaceMonitor();
        messages.push(...app.pass(100, (check) => at(replacedAt + check)));
        expect(messages).toEqual(['firing crash-loop web']);
        expect(app.pass(20 * MINUTE, at(replacedAt + 99))).toEqual(['resolved crash-loop web']);
      }),
    );
  });

  it('that crashes every twelve minutes has one crash loop', () => {
    const at = (check: number) => ({
      nodes: [web('s1', 'ready', { lastCrash: String(Math.floor(check / (12 * MINUTE))) })],
    });
    expect(new Timeline({ services: [WEB] }).pass(3 * HOUR, at)).toEqual(['firing crash-loop web']);
  });

  it('in a crash loop is not also announced as down', () => {
    const crashing = (check: number) =>
      db(check < 8 && check % 2 ? 'responding' : 'stopped', { hasExited: check < 9 && check % 2 === 0 });
    expect(new Timeline({ services: [DB] }).pass(HOUR, crashing)).toEqual(['firing crash-loop db']);
    expect(
      new Timeline({ services: [DB] }).pass(10, (check) => ({ ...crashing(check), isQuiet: true })),
    ).toEqual([]);
  });

  it('whose workers are too old to report is down only when they are gone', () => {
    const services = ['mail', 'push'].map((service) => ({
      kind: 'worker' as const,
      service,
      nodes: [`${service}1`],
    }));
    const app = new Timeline({ services });
    expect(app.pass(HOUR, { nodes: [worker('mail1'), worker('rescheduled')] })).toEqual([]);
    expect(app.pass(HOUR, { nodes: [worker('mail1')] })).toEqual(['firing down push']);
  });

  it.each([
    [db('running'), db('running'), []],
    [db('running'), db('stopped'), []],
    [db('responding'), db('running'), ['firing down db']],
    [db('responding'), db('stopped'), ['firing down db']],
    [db('stopped', { starts: 3 }), db('stopped'), ['firing down db']],
    [db('running', { uptime: HOUR }), db('stopped'), ['firing down db']],
  ])('that may be a script has to keep doing what a server does (%#)', (first, later, messages) => {
    const app = new Timeline({ services: [{ ...DB, mayFinish: true }] });
    app.pass(1, first);
    app.replaceMonitor();
    expect(app.pass(HOUR, later)).toEqual(messages);
  });
});

describe('errors', () => {
  /** The latest steps have these failures, and each of the 30 has this many requests. */
  const counts = (requests: number, ...failures: number[]) => ({
    requests: [
      {
        service: 'web',
        steps: Array.from({ length: 30 }, (_, index) => ({ requests, failures: failures[29 - index] ?? 0 })),
      },
    ],
  });
  const scene = (...states: Partial<BalancerState>[]) => ({
    nodes: [web(), ...states.map((state, index) => balancer(`ha${index}`, state))],
  });

  it.each([
    ['too few', scene(counts(2, 2, 2, 2)), []],
    [
      'enough at two balancers together',
      scene(counts(2, 2, 2, 2), counts(2, 2, 2, 2)),
      ['firing errors web'],
    ],
    ['a small share', scene(counts(100, 20, 20, 20)), []],
    ['one burst', scene(counts(100, 100, 100)), []],
  ])('that are %s', (_, seen, messages) => {
    expect(new Timeline({ services: [WEB] }).pass(HOUR, (check) => (check < 30 ? scene() : seen))).toEqual(
      messages,
    );
  });

  it('end with good responses, not with a balancer that has lost its counts', () => {
    const app = new Timeline({ services: [WEB] });
    expect(app.pass(HOUR, scene(counts(9, 9, 9, 9)))).toEqual(['firing errors web']);
    expect([...app.pass(HOUR, scene({})), ...app.pass(HOUR, scene(counts(9, 3, 3, 3)))]).toEqual([]);
    expect(app.pass(MINUTE, scene(counts(9)))).toEqual(['resolved errors web']);
  });

  it('during an outage of a dependency never count', () => {
    const app = new Timeline({ services: [{ ...WEB, dependsOn: ['db'] }, DB] });
    const until = (ago: number) => scene(counts(9, ...Array(ago).fill(0), ...Array(30).fill(9)));
    expect(app.pass(HOUR, { ...until(0), ...db('stopped') })).toEqual(['firing down db']);
    expect(app.pass(HOUR, (check) => ({ ...until(check), ...db('responding') }))).toEqual([
      'resolved down db',
    ]);
  });
});

describe('a backup', () => {
  const timeline = () =>
    new Timeline({ services: [{ kind: 'backup', service: 'backup-db', nodes: ['b1'] }] });
  const run = (outcome: Run['outcome']): Run => ({
    number: 1,
    isRequested: false,
    startedAt: START,
    deadline: START + 3_600_000,
    outcome,
  });
  const scene = (schedule: Partial<ScheduleStatus>) => ({
    nodes: [
      worker('b1', {
        service: 'backup-db',
        schedule: { cron: '', timezone: '', isPaused: false, isRequested: false, runs: [], ...schedule },
      }),
    ],
  });

  it.each(['failed', 'timed out', 'interrupted'] as const)(
    'that has %s is a problem until one succeeds',
    (outcome) => {
      const app = timeline();
      const failed = scene({ runs: [run(outcome)] });
      expect(app.pass(1, failed)).toEqual(['firing backup backup-db']);
      expect([
        ...app.pass(MINUTE, scene({ runs: [run('running'), run(outcome)] })),
        ...app.pass(HOUR, scene({})),
      ]).toEqual([]);
      app.state.backups = [{ service: 'backup-db', succeededAt: START + 1 }];
      expect(app.pass(2, failed)).toEqual(['resolved backup backup-db']);
    },
  );

  it('is overdue if its scheduler hangs, until the late run has succeeded', () => {
    const app = timeline();
    const runs = [run('succeeded')];
    expect(app.pass(10 * MINUTE, scene({ nextAt: START, runs, succeededAt: START }))).toEqual([
      'firing backup backup-db',
    ]);
    expect(app.pass(MINUTE, scene({ runs: [run('running'), ...runs], succeededAt: START }))).toEqual([]);
    expect(app.pass(MINUTE, scene({ runs, succeededAt: START + 660_000 }))).toEqual([
      'resolved backup backup-db',
    ]);
  });

  it('may be paused until its last success is a day old', () => {
    const paused = (hours: number) => scene({ isPaused: true, succeededAt: START - hours * 3_600_000 });
    expect(timeline().pass(HOUR, paused(20))).toEqual([]);
    expect(timeline().pass(HOUR, paused(24))).toEqual(['firing backup backup-db']);
  });

  it.each(['b1', 'other'])('is not hidden by the node %s that sends no reports', (name) => {
    expect(timeline().pass(10 * MINUTE, { nodes: [worker(name)] })).toEqual(['firing backup backup-db']);
  });

  it('keeps its age when its node is gone', () => {
    const app = timeline();
    app.pass(1, scene({ succeededAt: START }));
    expect(app.pass(HOUR)).toEqual(['firing backup backup-db']);
    expect(app.state.backups).toEqual([{ service: 'backup-db', succeededAt: START }]);
  });

  it('that a full disk stops has a message of its own only if that lasts', () => {
    const app = timeline();
    const full = { ...scene({ error: 'ENOSPC' }), disks: [disk(0)] };
    expect(app.pass(20 * MINUTE, full)).toEqual(['firing disk']);
    expect(app.pass(HOUR, full)).toEqual(['firing backup backup-db']);
  });
});

it('a disk that hovers around the threshold has one problem, and a large one has none', () => {
  const app = new Timeline({});
  expect(app.pass(HOUR, { disks: [disk(50, 1000)] })).toEqual([]);
  expect(app.pass(HOUR, (check) => ({ disks: [disk(check % 40 < 20 ? 9 : 11)] }))).toEqual(['firing disk']);
  expect(app.pass(MINUTE)).toEqual(['resolved disk']);
});

it('a disk that stays nearly full hides neither another host nor its own end', () => {
  const app = new Timeline(HOSTS);
  const scene = (own: number, other: number) => ({
    disks: [disk(own)],
    nodes: [balancer('renamed', {}, { disk: disk(own) }), balancer('ha2', {}, { disk: disk(other) })],
  });
  expect(app.pass(HOUR, scene(9, 50))).toEqual(['firing disk one']);
  expect(app.pass(MINUTE, scene(9, 5))).toEqual(['firing disk two']);
  expect(app.pass(MINUTE, scene(0.9, 0))).toEqual(['firing disk one']);
});

it('a disk that was nearly full and then full has one end', () => {
  const app = new Timeline({});
  expect(app.pass(2 * HOUR, (check) => ({ disks: [disk(check < HOUR ? 9 : 0)] }))).toHaveLength(2);
  expect(app.pass(HOUR)).toEqual(['resolved disk']);
});

it('a drained host may stop, and does not hide a lost one', () => {
  const app = new Timeline({ ...HOSTS, spareBalancers: ['ha3'] });
  expect(app.pass(HOUR, { nodes: [balancer('ha'), balancer('ha2')] })).toEqual([]);
  expect(app.pass(MINUTE, { nodes: [balancer('ha'), balancer('ha3')] })).toEqual(['firing host two']);
});

it('a host whose containers are replaced on its return has one start and one end', () => {
  const app = new Timeline(HOSTS);
  const pass = (checks: number, ...nodes: SeenNode[]) =>
    app.pass(checks, { nodes: [balancer('ha'), ...nodes] });
  expect([
    ...pass(HOUR),
    ...pass(2, balancer('ha2')),
    ...pass(MINUTE),
    ...pass(MINUTE, balancer('new', {}, { closed: [{ kind: 'name', name: 'web' }] })),
    ...pass(HOUR, balancer('new')),
  ]).toEqual(['firing host two', 'resolved host two']);
});

it('a balancer that accepts no clients is down', () => {
  const nodes = [balancer('ha', { acceptsHeldPorts: false })];
  expect(new Timeline({ balancers: [{ node: 'ha' }] }).pass(MINUTE, { nodes })).toEqual(['firing balancer']);
});

it('a lost host has one message, and resolves none of its problems', () => {
  const app = new Timeline({ ...HOSTS, services: [{ ...WEB, nodes: ['s1', 's2'] }] });
  const first = [balancer('ha'), web()];
  const troubled = balancer(
    'ha2',
    { https: { hosts: [{ host: 'a.test' }] } },
    { disk: disk(1), closed: [{ kind: 'gateway', name: '' }] },
  );
  expect(app.pass(HOUR, { nodes: [...first, troubled, web('s2')] })).toEqual([
    'firing disk two',
    'firing gateway',
    'firing certificate a.test',
  ]);
  expect(app.pass(20 * MINUTE, { nodes: first })).toEqual(['firing host two']);
  expect(app.pass(MINUTE, { nodes: [...first, balancer('renamed'), web('s3')] })).toHaveLength(4);
  expect(app.state.incidents).toEqual([]);
});

it.each<[Omit<HostStatus, 'host'>, number]>([
  [{ certificate: { expiresAt: START } }, MINUTE],
  [{ certificate: { expiresAt: 2 * START }, expiresSoon: true }, 10 * MINUTE],
  [{ certificate: { expiresAt: 2 * START }, problem: 'the CA is down' }, 6 * HOUR],
])('the certificate %j is a problem after %d checks, also at one of two balancers', (status, checks) => {
  const app = new Timeline(HOSTS);
  const nodes = [status, { certificate: { expiresAt: 2 * START } }].map((each) =>
    balancer('ha', { https: { hosts: [{ host: 'a.test', ...each }] } }),
  );
  expect(app.pass(checks - 1, { nodes })).toEqual([]);
  expect(app.pass(1, { nodes })).toEqual(['firing certificate a.test']);
});

describe("the host's resources", () => {
  const host = (check: number, busy: number, more = {}) => ({
    host: {
      ticks: 100 * check,
      busyTicks: busy * check,
      cores: 2,
      memoryBytes: 100,
      availableBytes: 50,
      kills: 3,
      ...more,
    },
  });

  it('reports a new kill at once, and no earlier one', () => {
    const timeline = new Timeline({});
    expect(timeline.pass(3, host(0, 0))).toEqual([]);
    expect(timeline.pass(1, host(0, 0, { kills: 4 }))).toEqual(['firing out-of-memory']);
    expect(timeline.pass(HOUR, host(0, 0, { kills: 4 }))).toEqual(['resolved out-of-memory']);
  });

  it.each([
    ['cpu', 100, {}],
    ['memory', 0, { availableBytes: 2 }],
  ])(
    'reports lasting pressure on %s, and a slow database as overloaded instead of down',
    (kind, busy, more) => {
      const timeline = new Timeline({ services: [DB] });
      expect(timeline.pass(MINUTE, (check) => ({ ...db('responding'), ...host(check, busy, more) }))).toEqual(
        [],
      );
      expect(
        timeline
          .pass(20 * MINUTE, (check) => ({ ...db('running'), ...host(MINUTE + check, busy, more) }))
          .sort(),
      ).toEqual([`firing ${kind}`, 'firing overload db']);
    },
  );
});
