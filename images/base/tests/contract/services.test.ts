import { type TestContainer, until } from '@rollcall/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Containers, image, SCANDIR, untilRunning } from '../image-under-test.ts';
import { promised } from '../promised.ts';

/** Lowers the heap's limit with a collection, queues more machine code than fits, and exits at once. */
const EXIT_WHILE_COMPILING = `gc();
const body = 'if (a) {' + 'sum += a.x * 3;'.repeat(1000) + '} return sum';
const functions = Array.from({ length: 150 }, (_, index) => new Function('a', 'let sum = ' + index + ';' + body));
for (let round = 0; round < 30; round++) for (const each of functions) each();
process.exit(0);`;

/** The tests build on each other: each starts from the state that the previous one left. */
describe(`${image}, run by any user`, () => {
  let containers: Containers;
  let container: TestContainer;
  let firstBoot: string | undefined;
  beforeAll(async () => {
    containers = await Containers.open();
    container = await containers.start({ user: '12345' });
    firstBoot = (await untilRunning(container)).boot;
  });
  afterAll(() => containers.close());

  it('has the promised services, and s6 as its first process', async () => {
    const { stdout } = await container.exec(['ls', SCANDIR]);
    expect(stdout.trim().split('\n')).toEqual([...promised.services, ...promised.onDemand].sort());
    expect((await container.exec(['cat', '/proc/1/comm'])).stdout).toBe('s6-svscan\n');
  });

  it('runs the handler with options that let Node exit during a compilation', async () => {
    const { stdout } = await container.exec(['cat', `/proc/${await pidOf(container, 'handler')}/cmdline`]);
    const node = stdout.split('\0').filter((word, index) => index === 0 || word.startsWith('--'));
    const command = [...node, '--expose-gc', '--eval', EXIT_WHILE_COMPILING];
    expect(await container.exec(['timeout', '-s', 'KILL', '60', ...command])).toMatchObject({ exitCode: 0 });
  });

  it('drains before it leaves the cluster, warns of nothing, and names the service in every line', async () => {
    const exitCode = await container.stop();
    const { both: logs, stderr } = await container.output();
    expect(exitCode, logs).toBe(0);
    const drained = logs.indexOf('"msg":"drained"');
    expect(drained).toBeGreaterThan(-1);
    expect(logs.indexOf('Gracefully shutting down')).toBeGreaterThan(drained);
    const linesOf = (text: string) => text.split('\n').filter((line) => line !== '');
    expect(linesOf(logs).filter(isUnexpected)).toEqual([]);
    // stdout is reserved for the user's app, whose lines can have any format.
    const own = linesOf(promised.services.includes('app') ? stderr : logs);
    expect(own.filter((line) => serviceOf(line) === undefined)).toEqual([]);
  });

  it('can be started again', async () => {
    await container.start();
    await untilRunning(container, ({ boot }) => boot !== firstBoot);
  });

  it.each(promised.ownServices)('restarts %s after kill -9', async (service) => {
    const before = await until('the process', () => pidOf(container, service));
    await container.exec(['s6-svc', '-k', `${SCANDIR}/${service}`]);
    await until('a new process', () => pidOf(container, service), {
      accept: (pid) => pid !== undefined && pid !== before,
    });
  });
});

async function pidOf(container: TestContainer, service: string): Promise<number | undefined> {
  const { stdout } = await container.exec(['s6-svstat', '-o', 'pid', `${SCANDIR}/${service}`]);
  return Number(stdout) > 0 ? Number(stdout) : undefined;
}

function isUnexpected(line: string): boolean {
  if (promised.expectedWarnings.some((expected) => expected.test(line))) return false;
  return /"level":"(warn|error|fatal)"|\[(WARN|ERR|ALERT)|\b(warning|fatal|error)\b/i.test(line);
}

/** The service that a line names, as its prefix or in JSON. */
function serviceOf(line: string): string | undefined {
  if (line.startsWith('{')) return JSON.parse(line).service;
  return /^([a-z][a-z0-9-]*): /.exec(line)?.[1];
}
