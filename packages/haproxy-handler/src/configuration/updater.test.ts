import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { BalancerError } from '../errors.ts';
import { server } from '../examples.ts';
import { InMemoryHaproxy } from '../haproxy/in-memory-haproxy.ts';
import { Lock } from '../lock.ts';
import type { Server } from '../server.ts';
import type { ServiceContent } from './service-backends.ts';
import { LastKnownGoodTemplate, type TemplateSource } from './templates.ts';
import { ConfigurationUpdater } from './updater.ts';

const template = (mark: string): TemplateSource => ({
  file: '/own.hbs',
  text: `# ${mark}\nbackend web\n{{> servers}}\n`,
});
const silent = { debug() {}, info() {}, warn() {}, error() {} };

let directory: string;
let haproxy: InMemoryHaproxy;
/** The configuration that HAProxy's process has read. */
let started: string | undefined;
let wanted: TemplateSource;
let servers: Server[];
let routeMap: Map<string, string>;
let needed: Set<string>;
let takenPort: number | undefined;
let endedAt: number | undefined;
let rejects: (text: string) => string | undefined;
let updater: ConfigurationUpdater;

const file = () => join(directory, 'haproxy.cfg');
const onDisk = () => readFile(file(), 'utf8').catch(() => undefined);
const marks = (text: string | undefined) => text?.split('\n').filter((line) => /^# \w+$/.test(line));
const content = (): ServiceContent => ({ servers, routeMap, needed, neededSoon: undefined });
const update = (rejectedSteps: string[] = []) => updater.update(content, rejectedSteps);
const fingerprintIn = (text: string | undefined) => / str\((\w+)\//.exec(text ?? '')?.[1];
const backendsIn = (text: string | undefined) => / str\(\w+\/(.*)\)/.exec(text ?? '')?.[1]?.split('/') ?? [];
const restartHandler = () => {
  updater = new ConfigurationUpdater({
    paths: {
      configuration: file(),
      candidate: join(directory, 'candidate.cfg'),
      routeMap: join(directory, 'routes.map'),
      upToDateMark: join(directory, 'up-to-date'),
    },
    settings: { adminPort: null, hardStopSeconds: 60 },
    check: async (path) => rejects(await readFile(path, 'utf8')),
    portProblem: async (port) => (port === takenPort ? 'in use' : undefined),
    readTemplate: async () => wanted,
    lastKnownGood: new LastKnownGoodTemplate(join(directory, 'last-known-good.json')),
    haproxy,
    lock: new Lock(),
    service: { endedAt: async () => endedAt, up: async () => {} },
    log: silent,
    minReloadIntervalMs: 0,
  });
};

async function rereadFile(): Promise<void> {
  started = await onDisk();
  haproxy.fingerprint = fingerprintIn(started);
  haproxy.configured = new Set(backendsIn(started));
}

/** Restarts HAProxy as s6 does: a new process reads the file. */
async function startHaproxy(): Promise<void> {
  await rereadFile();
  haproxy.worker += 1;
  haproxy.isDown = false;
}

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'configuration-'));
  haproxy = new InMemoryHaproxy();
  haproxy.isDown = true;
  haproxy.onReload = rereadFile;
  started = undefined;
  wanted = template('first');
  servers = [server('s1')];
  routeMap = new Map([['/', 'web']]);
  needed = new Set(['web']);
  takenPort = undefined;
  endedAt = undefined;
  rejects = () => undefined;
  restartHandler();
});
afterEach(() => rm(directory, { recursive: true }));

it.each([
  ['  http-request lua.apply_settings if TRUE', true],
  ['  # http-request lua.apply_settings', false],
  ['{{!\n  http-request lua.apply_settings\n}}', false],
])('reports whether a template with %j applies service settings: %s', async (rule, applies) => {
  wanted = template(`first\n${rule}`);
  await update();
  await startHaproxy();
  await update();
  expect(updater.appliesSettings).toBe(applies);
});

describe('at the first start', () => {
  it('writes the configuration that HAProxy waits for, without a reload', async () => {
    await update();
    expect(marks(await onDisk())).toEqual(['# first']);
    await startHaproxy();
    await update();
    expect(haproxy.reloads).toBe(0);
    expect(updater.problem).toBeUndefined();
  });
  it('lets HAProxy wait until the file was written in this start of the container', async () => {
    await writeFile(file(), 'of the last start');
    expect(await readdir(directory)).not.toContain('up-to-date');
    await update();
    expect(await readdir(directory)).toContain('up-to-date');
    expect(marks(await onDisk())).toEqual(['# first']);
  });
  it('does not write a configuration that HAProxy rejects', async () => {
    rejects = () => 'unknown keyword';
    await update();
    expect(await onDisk()).toBeUndefined();
    expect(updater.problem).toContain('unknown keyword');
  });
  it('keeps the template with which HAProxy started when the next one is bad', async () => {
    await update();
    await startHaproxy();
    wanted = { file: '/own.hbs', text: '{{#if}} never closed' };
    servers = [server('s1'), server('s2')];
    await update();
    expect(marks(await onDisk())).toEqual(['# first']);
    expect(await onDisk()).toContain('server s2 ');
  });
  it('waits for a HAProxy that starts slowly', async () => {
    for (let times = 0; times < 9; times += 1) await update();
    expect(await onDisk()).toBeDefined();
  });
  it('removes a configuration with which HAProxy does not start', async () => {
    await update();
    for (endedAt = 1; endedAt <= 3; endedAt += 1) await update();
    expect(await onDisk()).toBeUndefined();
    expect(updater.problem).toContain('/own.hbs');
  });
});

describe('while HAProxy runs', () => {
  beforeEach(async () => {
    await update();
    await startHaproxy();
    await update();
  });

  it('writes changed servers without a reload', async () => {
    servers = [server('s1'), server('s2')];
    await update();
    expect(await onDisk()).toContain('server s2 ');
    expect(haproxy.reloads).toBe(0);
  });

  it('reloads for a changed template', async () => {
    wanted = template('second');
    await update();
    expect(marks(await onDisk())).toEqual(['# second']);
    expect(updater.file.reloads).toMatchObject({
      count: 1,
      last: { why: '/own.hbs or a setting has changed' },
    });
    await update();
    expect(haproxy.reloads).toBe(1);
  });

  it('reloads with the latest servers', async () => {
    wanted = template('second');
    let calls = 0;
    const latest = () => {
      calls += 1;
      return { ...content(), servers: [server(`s${calls}`)] };
    };
    let atReload = 0;
    haproxy.onReload = async () => {
      atReload = calls;
      await rereadFile();
    };
    await updater.update(latest);
    expect(started).toContain(`server s${atReload} `);
  });

  it.each([
    ['is not Handlebars', () => ({ file: '/own.hbs', text: '{{#if' }), /own\.hbs:1/],
    ['uses what is not there', () => ({ file: '/own.hbs', text: '{{nothing}}' }), /"nothing" has no value/],
    ['has no place for servers', () => ({ file: '/own.hbs', text: 'global\n' }), /backend "web"/],
  ])('keeps the last template when another one %s', async (_, broken, problem) => {
    wanted = broken();
    servers = [server('s2')];
    await update();
    expect(marks(await onDisk())).toEqual(['# first']);
    expect(await onDisk()).toContain('server s2 ');
    expect(updater.problem).toMatch(problem);
  });

  describe('a template that HAProxy rejects', () => {
    beforeEach(async () => {
      rejects = (text) => (text.includes('# second') ? 'unknown keyword' : undefined);
      wanted = template('second');
      await update();
    });
    it('leaves the last one in use, with the current servers', async () => {
      servers = [server('s2')];
      await update();
      expect(marks(await onDisk())).toEqual(['# first']);
      expect(await onDisk()).toContain('server s2 ');
      expect(haproxy.reloads).toBe(0);
      expect(updater.problem).toContain('unknown keyword');
    });
    it('is replaced by a corrected one', async () => {
      wanted = template('third');
      await update();
      expect(marks(await onDisk())).toEqual(['# third']);
      expect(updater.problem).toBeUndefined();
    });
    it('leaves no other file behind', async () => {
      expect((await readdir(directory)).sort()).toEqual([
        'haproxy.cfg',
        'last-known-good.json',
        'routes.map',
        'up-to-date',
      ]);
    });
  });

  describe('a template that HAProxy cannot run', () => {
    beforeEach(async () => {
      wanted = template('second');
      haproxy.nextFailure = new BalancerError('START_FAILED', 'cannot bind');
      await update();
    });
    it('is replaced by the last one, and the problem has the reason', async () => {
      expect(marks(await onDisk())).toEqual(['# first']);
      expect(updater.problem).toContain('cannot bind');
    });
    it('is not tried again until its text changes', async () => {
      servers = [server('s2')];
      await update();
      expect(haproxy.reloads).toBe(0);
      wanted = template('third');
      await update();
      expect(haproxy.reloads).toBe(1);
    });
    it('is tried again on request', async () => {
      updater.retryRejected();
      await update();
      expect(haproxy.reloads).toBe(1);
      expect(updater.problem).toBeUndefined();
    });
  });

  it('returns to the last template when the new process has no backend for servers', async () => {
    wanted = template('second');
    const read = haproxy.read.bind(haproxy);
    haproxy.onReload = async () => {
      await rereadFile();
      const isSecond = haproxy.reloads === 0;
      haproxy.read = isSecond ? () => Promise.reject(new BalancerError('BACKEND_MISSING', 'none')) : read;
    };
    await update();
    expect(haproxy.reloads).toBe(2);
    expect(marks(await onDisk())).toEqual(['# first']);
    expect(updater.problem).toContain('backend web');
  });

  it('retries a reload to which HAProxy did not respond', async () => {
    wanted = template('second');
    haproxy.nextFailure = new BalancerError('HAPROXY_UNREACHABLE', 'gone');
    await expect(update()).rejects.toMatchObject({ code: 'HAPROXY_UNREACHABLE' });
    await update();
    expect(updater.file.reloads.count).toBe(1);
  });

  it('does not reload a HAProxy that is stopping', async () => {
    wanted = template('second');
    updater.file.mayReload = false;
    await expect(update()).rejects.toMatchObject({ code: 'HAPROXY_UNREACHABLE' });
    expect(haproxy.reloads).toBe(0);
    updater.file.mayReload = true;
    await update();
    expect(haproxy.reloads).toBe(1);
  });

  it('does not reload a HAProxy that has read the new file at its start', async () => {
    wanted = template('second');
    haproxy.nextFailure = new BalancerError('HAPROXY_UNREACHABLE', 'gone');
    await update().catch(() => {});
    await startHaproxy();
    await update();
    expect(marks(started)).toEqual(['# second']);
    expect(haproxy.reloads).toBe(0);
  });

  it('corrects a file that was changed by hand', async () => {
    const before = await onDisk();
    await writeFile(file(), 'global\n');
    await update();
    expect(await onDisk()).toBe(before);
    expect(haproxy.reloads).toBe(0);
  });

  it('does not reload after a restart of the handler', async () => {
    restartHandler();
    await update();
    expect(haproxy.reloads).toBe(0);
  });

  it('reloads after a restart of the handler when HAProxy has not read the file', async () => {
    wanted = template('second');
    haproxy.nextFailure = new BalancerError('HAPROXY_UNREACHABLE', 'the handler is killed here');
    await update().catch(() => {});
    restartHandler();
    await update();
    expect(marks(started)).toEqual(['# second']);
    expect(haproxy.reloads).toBe(1);
  });

  describe('a change that HAProxy rejects at run time', () => {
    beforeEach(async () => {
      servers = [server('s1'), server('s2')];
      await update(['add s2']);
    });
    it('is made by a reload, as the file has it', async () => {
      expect(started).toContain('server s2 ');
      expect(updater.file.reloads).toMatchObject({
        count: 1,
        last: { why: 'the runtime API rejected: add s2' },
      });
    });
    it('causes one reload while it is rejected', async () => {
      await update(['add s2']);
      expect(haproxy.reloads).toBe(1);
    });
    it('causes another reload when it is rejected again', async () => {
      await update();
      await update(['add s2']);
      expect(haproxy.reloads).toBe(2);
    });
  });

  it('reloads for a rejected change as soon as HAProxy responds', async () => {
    haproxy.isDown = true;
    await update(['add s2']);
    haproxy.isDown = false;
    await update(['add s2']);
    expect(haproxy.reloads).toBe(1);
  });

  it('reloads once when the template changes and a change is rejected', async () => {
    wanted = template('second');
    await update(['add s2']);
    await update(['add s2']);
    expect(haproxy.reloads).toBe(1);
  });

  it('after a restart of the handler still knows the last template that worked', async () => {
    wanted = template('second');
    haproxy.nextFailure = new BalancerError('START_FAILED', 'cannot bind');
    restartHandler();
    await update();
    expect(marks(await onDisk())).toEqual(['# first']);
    expect(fingerprintIn(await onDisk())).toBe(fingerprintIn(started));
  });
});

describe('services and TCP ports', () => {
  /** Like the built-in template, with a backend for every service. */
  const open = (mark: string): TemplateSource => ({
    file: '/own.hbs',
    text: `# ${mark}
{{#each services}}
backend {{backend}}
  {{> servers}}
{{/each}}
{{#each tcpPorts}}
frontend tcp-{{port}}
  bind *:{{port}}
{{/each}}
`,
  });
  const failing = (...names: string[]) => {
    haproxy.onReload = async () => {
      const found = names.filter((each) => backendsIn(onDiskNow).includes(each));
      if (found.length > 0) throw new BalancerError('START_FAILED', `cannot bind ${found.join()}`);
      await rereadFile();
    };
  };
  let onDiskNow: string | undefined;
  const rejected = () => Object.fromEntries(updater.backends.unavailable);

  beforeEach(async () => {
    wanted = open('first');
    await update();
    await startHaproxy();
    await update();
    const reload = haproxy.reload.bind(haproxy);
    haproxy.reload = async () => {
      onDiskNow = await onDisk();
      await reload();
    };
  });

  it('new ones cause one reload, and stay when they are not needed for a while', async () => {
    needed = new Set(['web', 'shop', '*:5432']);
    await update();
    expect([...haproxy.configured].sort()).toEqual(['*:5432', 'shop', 'web']);
    expect(updater.file.reloads).toMatchObject({ count: 1, last: { why: 'new: *:5432, shop' } });
    needed = new Set(['web']);
    await update();
    needed = new Set(['web', 'shop']);
    await update();
    restartHandler();
    await update();
    expect(haproxy.reloads).toBe(1);
  });

  it('an unused one is removed by the reload for another one', async () => {
    needed = new Set(['web', 'shop']);
    await update();
    needed = new Set(['web', 'blog']);
    await updater.update(() => ({ ...content(), neededSoon: new Set(['web', 'blog']) }));
    expect([...haproxy.configured].sort()).toEqual(['blog', 'web']);
  });

  it('one that a node needs soon is not removed', async () => {
    needed = new Set(['web', '*:5432']);
    await update();
    restartHandler();
    needed = new Set(['web', 'blog']);
    await updater.update(() => ({ ...content(), neededSoon: new Set(['web', 'blog', '*:5432']) }));
    expect([...haproxy.configured].sort()).toEqual(['*:5432', 'blog', 'web']);
  });

  it('those that make HAProxy fail are found by halves, and the others are added', async () => {
    failing('*:5432', '*:7');
    needed = new Set(['web', 'a', 'b', 'c', '*:5432', '*:7', '*:8']);
    await update();
    expect([...haproxy.configured].sort()).toEqual(['*:8', 'a', 'b', 'c', 'web']);
    expect(rejected()).toEqual({
      '*:5432': 'is unavailable: cannot bind *:5432',
      '*:7': 'is unavailable: cannot bind *:7',
    });
    expect(backendsIn(await onDisk()).sort()).toEqual(['*:8', 'a', 'b', 'c', 'web']);
    expect(updater.problem).toBeUndefined();
    const { count } = updater.file.reloads;
    await update();
    expect(updater.file.reloads.count).toBe(count);
  });

  it('a port in use is rejected without a reload', async () => {
    takenPort = 7;
    needed = new Set(['web', '*:7']);
    await update();
    expect(rejected()).toEqual({ '*:7': 'is unavailable: in use' });
    expect(haproxy.reloads).toBe(0);
  });

  it('one that the check rejects is never written to the file', async () => {
    rejects = (text) => (/^backend bad$/m.test(text) ? 'no such thing' : undefined);
    needed = new Set(['web', 'bad']);
    await update();
    expect(rejected()).toEqual({ bad: 'was rejected by HAProxy: no such thing' });
    expect(haproxy.reloads).toBe(0);
    expect(await onDisk()).not.toContain('backend bad');
  });

  it('a rejected one is tried again on request, or when it is needed again', async () => {
    failing('*:7');
    needed = new Set(['web', '*:7']);
    await update();
    failing();
    await update();
    expect(haproxy.reloads).toBe(0);
    updater.retryRejected();
    await update();
    expect([...haproxy.configured]).toContain('*:7');
    failing('*:9');
    needed = new Set(['web', '*:9']);
    await update();
    needed = new Set(['web']);
    await update();
    expect(rejected()).toEqual({});
  });

  it('one that the template lacks is rejected without a reload', async () => {
    wanted = template('second');
    await update();
    const { count } = updater.file.reloads;
    needed = new Set(['web', 'shop', '*:7']);
    await update();
    await update();
    expect(rejected()).toEqual({
      shop: 'is not supported by /own.hbs',
      '*:7': 'is not supported by /own.hbs',
    });
    expect(updater.file.reloads.count).toBe(count);
    wanted = open('third');
    await update();
    expect([...haproxy.configured]).toContain('shop');
  });

  it('there are at most as many as HAProxy can have', async () => {
    const names = Array.from({ length: 300 }, (_, at) => `${'s'.repeat(28)}${100 + at}`);
    needed = new Set(['web', ...names]);
    await update();
    expect(Object.keys(rejected()).length).toBeGreaterThan(0);
    expect(haproxy.configured.size + Object.keys(rejected()).length).toBe(301);
    expect([...haproxy.configured].join('/').length).toBeLessThanOrEqual(8_192);
  });

  it('a HAProxy that does not start with them starts without them, and they are added again', async () => {
    needed = new Set(['web', 'shop', '*:7']);
    await update();
    haproxy.isDown = true;
    await update();
    for (endedAt = 1; endedAt <= 3; endedAt += 1) await update();
    await update();
    expect(backendsIn(await onDisk())).toEqual(['web']);
    await startHaproxy();
    endedAt = undefined;
    failing('*:7');
    await update();
    expect([...haproxy.configured].sort()).toEqual(['shop', 'web']);
    expect(rejected()).toEqual({ '*:7': 'is unavailable: cannot bind *:7' });
    expect(updater.problem).toBeUndefined();
  });

  it('the routes are in their file when HAProxy reads it', async () => {
    routeMap = new Map([
      ['/', 'web'],
      ['tcp:5432', 'tcp:db'],
    ]);
    await update();
    expect(await readFile(join(directory, 'routes.map'), 'utf8')).toBe('/ web\ntcp:5432 tcp:db\n');
  });
});
