import { execFile } from 'node:child_process';
import { mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { compile, compileScandir } from './compile.ts';
import type { Service, Stop } from './service.ts';
import { limitProgram } from './stop-sequence.ts';

const compiled = (part: Partial<Service> = {}) =>
  compile([{ name: 'app', command: ['node', 'server.js'], ...part }]);
const contentOf = (scandir: ReturnType<typeof compile>, path: string) => scandir.get(path)?.content;
const lastLine = (text = '') => text.trimEnd().split('\n').at(-1);

describe('a compiled service', () => {
  it('becomes its command', () => {
    expect(lastLine(contentOf(compiled(), 'app/run'))).toBe('in-container -- node server.js');
    const elsewhere = compiled({ directory: '/srv/my app' });
    expect(lastLine(contentOf(elsewhere, 'app/run'))).toBe('in-container -d "/srv/my app" -- node server.js');
  });

  it('that is a part of the node runs as the runtime does', () => {
    expect(lastLine(contentOf(compiled({ isNodePart: true }), 'app/run'))).toBe('node server.js');
  });

  it('has scripts that can be executed and settings that cannot', () => {
    const modes = [...compiled({ readiness: { by: 'notification', fd: 3 } })].map(([path, { mode }]) => [
      path,
      mode.toString(8),
    ]);
    expect(Object.fromEntries(modes)).toMatchObject({
      'app/run': '755',
      'app/finish': '755',
      'app/data/stop': '755',
      'app/log/run': '755',
      'app/down-signal': '644',
      'app/notification-fd': '644',
      '.s6-svscan/SIGTERM': '755',
      '.s6-svscan/finish': '755',
    });
  });

  it('gets SIGTERM unless it wants another signal', () => {
    expect(contentOf(compiled(), 'app/down-signal')).toBe('SIGTERM\n');
    expect(contentOf(compiled({ stop: { signal: 'SIGINT' } }), 'app/down-signal')).toBe('SIGINT\n');
  });

  it('splits its command line at run time when that is in a variable', () => {
    const command = { variable: 'APP_COMMAND', default: ['node', 'demo.js'] };
    expect(lastLine(contentOf(compiled({ command }), 'app/run'))).toBe(
      'in-container -v APP_COMMAND -- node demo.js',
    );
    const withFile = compiled({ command: { ...command, file: '/etc/words' } });
    expect(lastLine(contentOf(withFile, 'app/run'))).toBe(
      'in-container -v APP_COMMAND -f /etc/words -- node demo.js',
    );
  });

  it('reports that it is ready, or is checked', () => {
    expect(contentOf(compiled(), 'app/notification-fd')).toBeUndefined();
    expect(contentOf(compiled({ readiness: { by: 'notification', fd: 7 } }), 'app/notification-fd')).toBe(
      '7\n',
    );
    const checked = compiled({
      readiness: { by: 'check', command: ['curl', '-f', 'http://x'], everyMs: 250 },
    });
    expect(contentOf(checked, 'app/run')).toMatch(/^s6-notifyoncheck .* -w 250$/m);
    expect(lastLine(contentOf(checked, 'app/data/check'))).toBe('in-container -- curl -f http://x');
  });

  it('adds its environment to that of the container, and gets its PATH', () => {
    const run = contentOf(compiled({ environment: { GREETING: 'a b', PATH: '/my/bin' } }), 'app/run');
    expect(run).toContain('\nexport GREETING "a b"\n');
    expect(run).toContain('\nexport .app.PATH /my/bin\n');
  });

  it('has its name before each line, unless it logs JSON with its name', () => {
    expect(contentOf(compiled(), 'app/log/run')).toContain(' -- papp: 1\n');
    expect(contentOf(compiled({ log: 'mixed' }), 'app/log/run')).toContain(' -- -^[{] papp: 1 f p 1\n');
    expect(contentOf(compiled({ log: 'json' }), 'app/log/run')).toBeUndefined();
    expect(contentOf(compiled({ log: 'json' }), 'app/finish')).toContain('\\"service\\":\\"app\\"');
  });

  it('starts with the container unless it waits', () => {
    expect(contentOf(compiled(), 'app/down')).toBeUndefined();
    expect(contentOf(compiled({ waits: true }), 'app/down')).toBeDefined();
    expect(contentOf(compiled({ waits: true }), 'app/data/waits')).toBeDefined();
  });

  it('that waits is not started any more once it was stopped', () => {
    expect(contentOf(compiled({ waits: true }), 'app/data/stop')).toContain('rm -f data/waits down');
    expect(contentOf(compiled(), 'app/data/stop')).not.toContain('data/waits');
  });

  it('only backs off where that is configured', () => {
    expect(contentOf(compiled(), 'app/finish')).not.toContain('s6-permafailon');
    const backingOff = compiled({ restart: { backoff: { deaths: 3, withinSeconds: 60, forSeconds: 30 } } });
    expect(contentOf(backingOff, 'app/finish')).toContain('s6-permafailon 60 3 ');
    expect(contentOf(backingOff, 'app/max-death-tally')).toBe('3\n');
    expect(contentOf(backingOff, 'app/data/backoff-seconds')).toBe('30\n');
  });
});

describe("a user's app", () => {
  const handler: Service = { name: 'handler', command: ['x'], log: 'json' };
  const serf: Service = { name: 'serf', command: ['x'] };
  const app: Service = { name: 'app', command: ['x'], log: 'app' };
  const scandir = compile([handler, serf, app]);

  it("has the container's stdout for itself, and writes to it directly", () => {
    expect(contentOf(scandir, 'app/run')).toContain('\nfdmove -c 2 1\n');
    expect(contentOf(scandir, 'app/log/run')).toBeUndefined();
    expect(contentOf(scandir, 'app/finish')).toContain('fdmove -c 1 2 echo "app: exited with');
    expect(contentOf(scandir, 'handler/run')).toContain('\nfdmove -c 1 2\n');
    expect(lastLine(contentOf(scandir, 'serf/log/run'))).toMatch(/^fdmove -c 1 2 s6-log /);
  });

  it('has a logger where lines are collected, which only gets its own lines', () => {
    expect(contentOf(scandir, 'app/.optional/log/run')).not.toContain('papp: ');
    expect(contentOf(scandir, 'app/.optional/finish')).toContain(
      'redirfd -w 1 ../handler/lines echo "app: exited with',
    );
    expect(contentOf(scandir, 'handler/.optional/run')).toContain('\nfdmove -c 2 1\n');
  });

  it('changes nothing for the services of other nodes', () => {
    const others = compile([handler, serf]);
    expect(contentOf(others, 'handler/run')).toContain('\nfdmove -c 2 1\n');
    expect(lastLine(contentOf(others, 'serf/log/run'))).toMatch(/^s6-log /);
  });

  it('gets its port', () => {
    const port = { variable: 'APP_PORT', default: 3000 };
    expect(lastLine(contentOf(compiled({ port }), 'app/run'))).toBe(
      'in-container -p APP_PORT=3000 -- node server.js',
    );
  });
});

describe('the stop of compiled services', () => {
  const service = (name: string, stop: Stop = {}): Service => ({
    name,
    command: ['x'],
    stop: { limitMs: 100, ...stop },
  });
  const stepsOf = (...services: Service[]) =>
    [...(contentOf(compile(services), '.s6-svscan/SIGTERM') ?? '').matchAll(/-o 0 step \{ (.+?) \}/g)].map(
      ([, steps]) => steps,
    );

  it('goes by ascending order, those of one order together', () => {
    expect(
      stepsOf(
        service('last', { order: 10 }),
        service('unsaid'),
        service('first', { order: 1 }),
        service('second', { order: 2 }),
      ),
    ).toEqual(['first:stop', 'unsaid:stop second:stop', 'last:stop']);
  });

  it('has the overtime of a service alongside the next order, or at the end', () => {
    expect(
      stepsOf(service('first', { order: 1, overtimeMs: 100 }), service('second', { overtimeMs: 100 })),
    ).toEqual(['first:stop', 'second:stop first:overtime', 'second:overtime']);
  });

  it('is the same for every signal that triggers it', () => {
    const scandir = compiled();
    expect(contentOf(scandir, '.s6-svscan/SIGINT')).toBe(contentOf(scandir, '.s6-svscan/SIGTERM'));
    expect(contentOf(scandir, '.s6-svscan/SIGQUIT')).toBe(contentOf(scandir, '.s6-svscan/SIGTERM'));
  });

  it('sends no second signal to a service that is already stopping', () => {
    expect(contentOf(compiled(), 'app/data/stop')).toContain('if -n { eltest -e down } s6-svc -D .');
  });

  it.each([
    [undefined, 6_050],
    ['', 6_050],
    ['soon', 6_050],
    ['0', 50],
    ['7', 7_050],
    ['"30"\r', 30_050],
    ['90 s', 90_050],
    ['2m', 120_050],
    ['1H', 3_600_050],
  ])('has a limit from a variable: %j', async (text, expected) => {
    const program = limitProgram({ secondsVariable: 'DRAIN_SECONDS', defaultSeconds: 6, extraMs: 50 });
    const env = { ...process.env, DRAIN_SECONDS: text };
    const { stdout } = await promisify(execFile)('awk', [program], { env });
    expect(Number(stdout)).toBe(expected);
  });
});

it('rejects two services with the same name', () => {
  const service: Service = { name: 'app', command: ['x'] };
  expect(() => compile([service, service])).toThrow(expect.objectContaining({ code: 'SERVICE_REPEATED' }));
});

describe('the scan directory', () => {
  let directory: string;
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'supervision-'));
  });
  afterEach(() => rm(directory, { recursive: true, force: true }));

  it('replaces a former one', async () => {
    const dir = join(directory, 'scandir');
    await compileScandir([{ name: 'former', command: ['x'] }], dir);
    await compileScandir([{ name: 'app', command: ['x'] }], dir);
    expect((await readdir(dir)).sort()).toEqual(['.s6-svscan', 'app']);
    expect((await stat(join(dir, 'app/run'))).mode & 0o777).toBe(0o755);
  });

  it('fails with the reason when it cannot be written', async () => {
    await writeFile(join(directory, 'file'), '');
    await expect(
      compileScandir([{ name: 'app', command: ['x'] }], join(directory, 'file/scandir')),
    ).rejects.toMatchObject({
      code: 'SCANDIR_NOT_WRITTEN',
      cause: { code: 'ENOTDIR' },
    });
  });
});
