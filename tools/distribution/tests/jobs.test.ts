import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { dockerTool, Stage, threeFreePorts, until } from '@rollcall/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { randomLetters, removeNamed } from './named.ts';
import { Terminal } from './terminal.ts';

const IMAGE = `FROM scratch
COPY --from=rollcall/runtime /opt/rollcall/bin/busybox /bin/
RUN ["/bin/busybox", "sh", "-c", "/bin/busybox --install -s /bin && mkdir -m 777 /data"]
WORKDIR /data
ENTRYPOINT ["sh", "-ec"]`;

const TICK_SECONDS = 5;
/** Files in the volume make a run wait or fail. */
const SCRIPT = `umask 0
trap 'echo stopped >> runs; exit 0' TERM
echo "start $$VERSION $$(date +%s)" >> runs
echo "report of version $$VERSION"
while [ -e hold ]; do sleep 0.1; done
echo end >> runs
[ ! -e fail ] || exit 3`;

// The tests build on each other: each starts from the state that the previous one left.
const name = `jobs${randomLetters()}`;
let stage: Stage;
let terminal: Terminal;
let image: string;
let ports: { http: string; stats: string };

const rollcall = (line: string) => terminal.run(`rollcall ${line} 2>&1; echo "exit $?"`);
const inData = (script: string) => terminal.run(`docker exec ${name}-files1 sh -c '${script}'`);
const lines = async () => (await inData('cat runs || true')).trim().split('\n');
const untilLast = (pattern: RegExp) =>
  until(`${pattern}`, lines, { accept: (all) => pattern.test(all.at(-1) ?? '') });
const job = async () => JSON.parse(await terminal.run('rollcall jobs report --json'))[0];

async function deploy(version: number, keys: object = {}): Promise<string> {
  const common = { image, volumes: ['data:/data'] };
  const report = {
    ...common,
    command: [SCRIPT],
    environment: { VERSION: version },
    user: String(1000 + version),
    read_only: true,
    'x-rollcall': { schedule: `*/${TICK_SECONDS} * * * * *`, timezone: 'Europe/Zurich', ...keys },
  };
  const files = { ...common, command: ['exec sleep 86400'], stop_signal: 'SIGKILL' };
  const file = { name, 'x-rollcall': ports, services: { report, files }, volumes: { data: {} } };
  await writeFile(join(terminal.directory, 'compose.yaml'), JSON.stringify(file));
  return await rollcall('deploy --watch 0 --ready-limit 200');
}

beforeAll(async () => {
  stage = await Stage.open('jobs');
  const [built, compose, [http, stats]] = await Promise.all([
    stage.image(name, IMAGE),
    dockerTool('docker-compose'),
    threeFreePorts(),
  ]);
  [image, ports] = [built, { http, stats }];
  terminal = await Terminal.withCli(await stage.directory(), { DOCKER_CONFIG: dirname(dirname(compose)) });
  expect(await deploy(1)).toMatch(/exit 0\n$/);
});

afterAll(async () => {
  if (stage) await removeNamed(stage.docker, name);
  await stage?.close();
});

test('a job runs exactly once per tick across five deploys', async () => {
  await untilLast(/end/);
  for (const version of [2, 3, 4, 5, 6]) expect(await deploy(version)).toMatch(/exit 0\n$/);
  await until('a run of the last version', async () => `${await lines()}`.includes('start 6'));
  expect(await rollcall('jobs report --pause')).toContain('report is paused');
  const { runs } = await until('the last run to end', job, {
    accept: (now) => now.runs[0].outcome === 'succeeded',
  });
  const all = await lines();
  expect(`${all},`).toMatch(/^(start \d \d+,end,)+$/);
  const ticks = all.flatMap((line) =>
    line === 'end' ? [] : Math.floor(Number(line.split(' ')[2]) / TICK_SECONDS),
  );
  expect(ticks.map((tick) => tick - Math.min(...ticks))).toEqual([...ticks.keys()]);
  expect(ticks).toHaveLength(runs[0].number);
  expect(await rollcall('logs report --app')).toContain('report of version 6');
});

test('a deploy lets a run finish, and keeps the job paused', async () => {
  await inData('rm runs; touch hold');
  const running = rollcall('jobs report --run');
  await untilLast(/start 6/);
  const deploying = deploy(7);
  await until(
    'the old node to leave',
    async () => (await terminal.run(`docker ps --filter name=leaving.*${name} -q`)) !== '',
  );
  expect(await rollcall('ps')).not.toContain('Problems');
  await inData('rm hold');
  expect(await running).toMatch(/succeeded\nexit 0/);
  expect(await deploying).toMatch(/exit 0\n$/);
  expect(`${await lines()}`).toMatch(/^start 6 \d+,end$/);
  expect(await rollcall('jobs')).toMatch(/report .* Europe\/Zurich +paused .* succeeded/);
});

test('a run whose handler is killed is stopped, reported, and not repeated', async () => {
  await inData('rm runs; touch hold');
  const running = rollcall('jobs report --run');
  await untilLast(/start/);
  await rollcall('exec report -- /opt/rollcall/bin/s6-svc -k /run/rollcall/scandir/handler');
  expect(await running).toMatch(/interrupted.*exit 1/s);
  expect(`${await lines()}`).toMatch(/^start 7 \d+,stopped$/);
});

test('a failed run shows in ps until one succeeds', async () => {
  await inData('mv hold fail');
  expect(await rollcall('jobs report --run')).toMatch(/failed \(exit code 3\).*exit 1/s);
  expect(await rollcall('ps')).toMatch(/report\d+: its run of .* failed \(exit code 3\)/);
  await inData('rm fail');
  expect(await rollcall('jobs report --resume')).toMatch(/exit 0/);
  await until('no problem', () => rollcall('ps'), { accept: (text) => !text.includes('Problems') });
});

test('the runs outlast a stopped node, and each run that times out gets its stop signal', async () => {
  const before = await job();
  await terminal.run(`docker stop ${name}-${before.node}`);
  expect(await rollcall('jobs report --run')).toMatch(/its node is stopped.*exit 1/s);
  await inData('rm runs; touch hold');
  expect(await deploy(8, { schedule: 'manual', timeout: '2s' })).toMatch(/exit 0\n$/);
  for (const _ of [1, 2]) expect(await rollcall('jobs report --run')).toMatch(/timed out.*exit 1/s);
  expect(`${await lines()},`).toMatch(/^(start 8 \d+,stopped,){2}$/);
  expect((await job()).runs[0].number).toBeGreaterThan(before.runs[0].number);
});

test('a wrong schedule and time zone are rejected before anything changes', async () => {
  const output = await deploy(9, { schedule: '0 25 * * *', timezone: 'Europe/Zürich' });
  expect(output).toMatch(/schedule is not a cron expression.*hour.*timezone must be.*exit 1/s);
  expect((await job()).schedule).toBe('manual');
});

test("down removes the record of runs, and keeps the app's data", async () => {
  expect(await rollcall('down --yes')).toMatch(/exit 0\n$/);
  const volumes = await terminal.run(`docker volume ls -q --filter name=${name}`);
  expect(volumes).toContain(`${name}_data`);
  expect(volumes).not.toContain('schedule');
});
