import { AMPLE_TIME, Stage, type TestContainer, until } from '@rollcall/testkit';
import fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type Configured, testRoleImage } from './test-role/image.ts';
import { startReport, statuses } from './test-role/reports.ts';

// Characters and words that are special to execline, xargs, a shell or the service's own script.
const special = fc.constantFrom(...'\\$}{"\'` #*\n\t-=;|&é', 'path', 'words', 'directory', `\${path}`, '\\$');
const configured: Configured = {
  args: ['', '-x', '--', ...fc.sample(fc.string({ unit: special, maxLength: 12 }), { numRuns: 200 })],
  environment: Object.fromEntries(
    fc
      .sample(fc.string({ unit: special, maxLength: 12 }), { numRuns: 20 })
      .map((text, i) => [`TEST_${i}`, text]),
  ),
};

let stage: Stage;
let image: string;
beforeAll(async () => {
  stage = await Stage.open('services');
  image = await testRoleImage(stage, configured);
});
afterAll(() => stage.close());

describe('a container with several services', () => {
  let container: TestContainer;
  beforeAll(async () => {
    // A shell could not export the second name.
    const env = { GREETING: 'hello', 'discovery.type': 'single-node', TEST_STOP_SECONDS: '1m' };
    container = await stage.run({ image, env: { ...AMPLE_TIME, ...env } });
  });

  it('passes arguments to a service unchanged', async () => {
    expect((await startReport(container, 'configured')).args).toEqual(configured.args);
  });

  it("gives a service the container's environment and its own variables", async () => {
    const { stdout } = await container.exec(['env']);
    const own = Object.fromEntries(
      stdout
        .trim()
        .split('\n')
        .map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]),
    );
    expect((await startReport(container, 'configured')).environment).toEqual({
      ...own,
      'discovery.type': 'single-node',
      PWD: '/',
      // The image's user has no home directory.
      HOME: '/run/rollcall/home',
      ...configured.environment,
    });
  });

  it("runs a service in its own directory, by default in the container's", async () => {
    expect((await startReport(container, 'configured')).directory).toBe('/tmp');
    expect((await startReport(container, 'from-variable')).directory).toBe('/');
  });

  it('reports a service as ready when its check passes', async () => {
    await until('the service to be up', async () => (await statuses(container))['from-variable']?.up);
    expect((await statuses(container))['from-variable']).toMatchObject({ ready: false });
    await container.exec(['touch', '/run/is-ready']);
    await until('the service to be ready', async () => (await statuses(container))['from-variable']?.ready);
  });

  it('backs off before it restarts a service that keeps crashing, and leaves the others alone', async () => {
    const others = async () =>
      Object.values(await statuses(container))
        .filter(({ name }) => name !== 'crashing')
        .map(({ name, up, pid }) => ({ name, up, pid }));
    await until(
      'all others to be up',
      async () => (await others()).length === 7 && (await others()).every(({ up }) => up),
    );
    const before = await others();
    await until('the service to back off', async () => (await statuses(container))['crashing']?.held);
    await until('the service to be restarted', async () =>
      (await container.logs()).includes('restarting a service after backing off'),
    );
    await container.exec(['touch', '/run/repaired']);
    await until('the service to be up', async () => {
      const { up, held } = (await statuses(container))['crashing'] ?? {};
      return up && !held;
    });
    expect(await others()).toEqual(before);
    await until('the log to report it', async () =>
      (await container.logs()).includes(
        'crashing: exited 2 times within 60 s; backing off for at least 1 s\n',
      ),
    );
  });

  it('stops services in order, even when an orphaned process keeps a log open', async () => {
    await startReport(container, 'stops-first');
    const exitCode = await container.stop();
    const logs = await container.logs();
    expect(exitCode, logs).toBe(0);
    const drained = (await container.logsJson('handler')).find(({ msg }) => msg === 'drained');
    // Each service has a logger of its own, so the lines themselves may be in another order.
    const [first, last] = [stoppedAt(logs, 'stops-first'), stoppedAt(logs, 'configured')];
    const drainedAt = Date.parse(String(drained?.['time']));
    expect(
      Math.max(first, drainedAt),
      `stops-first at ${first}, drained at ${drainedAt}`,
    ).toBeLessThanOrEqual(last);
  });
});

describe('a service that does not stop', () => {
  it('is killed after the timeout from a variable, and the container exits with 70', async () => {
    const container = await stage.run({
      image,
      env: { ...AMPLE_TIME, TEST_IGNORES_TERM: 'stubborn', TEST_STOP_SECONDS: '0' },
    });
    await startReport(container, 'stubborn');
    await startReport(container, 'configured');
    expect(await container.stop()).toBe(70);
    expect(await container.logs()).toContain(
      'stubborn: did not exit within 400 ms of the stop signal; killing it\n',
    );
    expect(stoppedAt(await container.logs(), 'configured')).not.toBeNaN();
  });
});

describe('a command line in a variable', () => {
  it('is run by the service', async () => {
    const container = await stage.run({
      image,
      env: { TEST_COMMAND: `node /opt/test/service.js 'a "b' c\\ d` },
    });
    onTestFinished(() => container.kill());
    expect((await startReport(container, 'from-variable')).args).toEqual(['a "b', 'c d']);
  });

  it('stops the container with 78 when a quote is not closed', async () => {
    const container = await stage.run({ image, env: { TEST_COMMAND: `node "server.js` } });
    expect(await container.waitForExit()).toBe(78);
    expect(await container.logs()).toContain('TEST_COMMAND cannot be split into words');
  });

  describe('is split', () => {
    const PRINT_LINE = `execlineb -c 'dollarat -d ""' --`;
    let container: TestContainer;
    beforeAll(async () => {
      container = await stage.run({ image });
    });

    it.each<[string, readonly string[]]>([
      ['node server.js', ['node', 'server.js']],
      ['  a\t\tb\nc  ', ['a', 'b', 'c']],
      [`sh -c 'echo "x  y"; exit 1'`, ['sh', '-c', 'echo "x  y"; exit 1']],
      [`"it's" 'a \\ b' c\\ d\\"`, ["it's", 'a \\ b', 'c d"']],
      [`a''b "" c`, ['ab', '', 'c']],
      ['-x -- --version', ['-x', '--', '--version']],
      [
        '$HOME $words *.js { } # ; | & > ~ `x`',
        ['$HOME', '$words', '*.js', '{', '}', '#', ';', '|', '&', '>', '~', '`x`'],
      ],
      ['', ['/usr/bin/node', '/opt/test/service.js', 'by default']],
      [' \n\t ', ['/usr/bin/node', '/opt/test/service.js', 'by default']],
    ])('%j', async (line, words) => {
      // The command prints its arguments.
      const isBlank = line.trim() === '';
      const { stdout } = await container.exec([
        ...['env', 'PATH=/opt/rollcall/bin', `TEST_COMMAND=${isBlank ? line : `${PRINT_LINE} ${line}`}`],
        ...['in-container', '-v', 'TEST_COMMAND', '--'],
        ...['execlineb', '-c', 'dollarat -d ""', '--', '/usr/bin/node', '/opt/test/service.js', 'by default'],
      ]);
      expect(fromNetstrings(stdout)).toEqual(words);
    });
  });
});

/** When a service got SIGTERM, in ms since the epoch. */
function stoppedAt(logs: string, service: string): number {
  return Number(new RegExp(`^${service}: stopping at (\\d+)$`, 'm').exec(logs)?.[1]);
}

function fromNetstrings(text: string): string[] {
  const words: string[] = [];
  for (let rest = text; rest !== ''; ) {
    const start = rest.indexOf(':') + 1;
    const end = start + Number(rest.slice(0, start - 1));
    words.push(rest.slice(start, end));
    rest = rest.slice(end + 1);
  }
  return words;
}
