import {
  AMPLE_TIME,
  collectorImage,
  LogCollector,
  Stage,
  type TestContainer,
  until,
} from '@rollcall/testkit';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest';
import { loggingAppImage, runOnce } from './logging-app.ts';

/** Writes lines of a thousand bytes that begin with their number. */
const longLines = (count: number) => `seq -f "%g $(printf %0990d 0)" 1 ${count}`;
const numbersUpTo = (count: number) => Array.from({ length: count }, (_, index) => String(index + 1));

const AFTER_GO = 'until test -e /run/go; do sleep 0.1; done';
/** More long lines than fit into a buffer of 1 MB, or into one connection. */
const MANY = 2500;

/** Owns the images and the network. */
let shared: Stage;
/** Owns the containers of one test. */
let stage: Stage;
let images: { readonly collector: string; readonly app: string };
let network: string;
let collector: LogCollector;
beforeAll(async () => {
  shared = await Stage.open('logs');
  stage = await Stage.open('logs');
  images = { collector: await collectorImage(shared), app: await loggingAppImage(shared) };
  network = await shared.network();
});
beforeEach(async () => {
  collector = await LogCollector.create(stage, images.collector, network);
});
afterEach(() => stage.close());
afterAll(() => shared.close());

type Options = Omit<Parameters<Stage['run']>[0], 'image'>;
const startNode = ({ env, ...options }: Options = {}) =>
  stage.run({
    image: images.app,
    network,
    aliases: ['rollcall'],
    hostname: 's1',
    env: { ...AMPLE_TIME, ROLLCALL_SYSLOG: 'tcp://logs', ...env },
    ...options,
  });

const untilWritten = (node: TestContainer) =>
  until('the app to have written all lines', () => node.readFile('/run/written'));

const untilLogged = (node: TestContainer, ...texts: string[]) =>
  until(`${texts.join(' and ')} in the log`, async () => {
    const logs = await node.logs();
    return texts.every((text) => logs.includes(text));
  });

/** The handler logs this when the node has started. */
const CONNECTED = 'connected to the Serf agent';

/** The lines of a service in the container's own log. */
const ownLog = async (node: TestContainer, service = 'app') =>
  (await node.logs())
    .split('\n')
    .filter((line) => line.startsWith(`${service}: `))
    .map((line) => line.slice(`${service}: `.length));

const numbersIn = (lines: readonly string[]) => lines.map((line) => line.split(' ')[0]);

/** How many lines the container's log reports as lost. */
const reportedLost = async (node: TestContainer) =>
  [...(await node.logs()).matchAll(/^log-shipper: (\d+) lines before number \d+ were lost/gm)]
    .map(([, count]) => Number(count))
    .reduce((sum, count) => sum + count, 0);

it("sends the lines of all services to the collector with their severity, and writes them to the container's log as well", async () => {
  await collector.start();
  const json = ['{"level":50}', '{"level":"warn"}', '{'];
  const echoJson = json.map((line) => `echo ${JSON.stringify(line)}`).join('; ');
  const node = await startNode({
    env: { APP_COMMAND: runOnce(`${echoJson}; seq 1 3; echo a "€" b`) },
    readOnly: true,
    tmpfs: { '/run': '', '/nodes': '', '/var/log': '' },
    healthCheck: { everySeconds: 1 },
  });
  const accept = (texts: readonly string[]) => texts.includes('a € b');
  for (const source of [() => collector.textsOf('app'), () => ownLog(node)]) {
    expect(await until('lines of the app', source, { accept })).toEqual([...json, '1', '2', '3', 'a € b']);
  }
  const started = await until('the handler to have started', async () =>
    (await collector.received()).find(({ text }) => text.includes('"msg":"started"')),
  );
  expect(started).toMatchObject({ service: 'handler', severity: 'info' });
  const received = await until('lines of all services', () => collector.received(), {
    accept: (all) => ['app', 'handler', 'serf'].every((name) => all.some(({ service }) => service === name)),
  });
  expect(new Set(received.map((message) => message.node))).toEqual(new Set(['s1']));
  const severities = received.filter(({ service }) => service === 'app').map(({ severity }) => severity);
  expect(severities.slice(0, json.length)).toEqual(['err', 'warning', 'info']);
  await until('the container to be healthy', () => node.health(), {
    accept: (health) => health === 'healthy',
  });
});

it('splits long lines, and loses no part, for a collector that expects one message a line', async () => {
  await collector.start();
  await startNode({
    env: {
      ROLLCALL_SYSLOG: 'tcp://logs:5140',
      ROLLCALL_SYSLOG_FRAMING: 'newline',
      APP_COMMAND: runOnce('echo short; printf "%020000d\\n" 7; echo last'),
    },
  });
  const texts = await until('the last line', () => collector.textsOf('app'), {
    accept: (all) => all.includes('last'),
  });
  expect(texts).toEqual(['short', expect.any(String), expect.any(String), expect.any(String), 'last']);
  expect(texts.slice(1, -1).join('')).toBe('7'.padStart(20_000, '0'));
});

it('keeps lines while the collector is away, and then delivers each once and in order', async () => {
  const node = await startNode({ env: { APP_COMMAND: runOnce('seq 1 5000') } });
  await untilWritten(node);
  await untilLogged(node, 'is unreachable');
  await collector.start();
  await until('the last line', async () => (await collector.textsOf('app')).includes('5000'));
  expect(await collector.textsOf('app')).toEqual(numbersUpTo(5000));
});

it('drops the oldest lines when the buffer is full, reports how many, and does not block the app', async () => {
  const node = await startNode({
    env: { ROLLCALL_SYSLOG_BUFFER_MB: '1', APP_COMMAND: runOnce(longLines(MANY)) },
  });
  await untilWritten(node);
  await untilLogged(node, `app: ${MANY} `, 'log-writer: the log buffer is full (1 MB)', CONNECTED);
  await collector.start();
  await until('the last line', async () => numbersIn(await collector.textsOf('app')).includes(String(MANY)));
  const ids = (await collector.received()).map(({ sequenceId }) => sequenceId);
  const first = ids[0] ?? 0;
  expect(first).toBeGreaterThan(1);
  expect(ids).toEqual(ids.map((_, index) => first + index));
  await until('the loss in the log', () => reportedLost(node), { accept: (lost) => lost === first - 1 });
  expect(numbersIn(await ownLog(node))).toEqual(numbersUpTo(MANY));
});

it('does not block the app while the disk is full, and sends lines again when there is room', async () => {
  const node = await startNode({
    env: {
      APP_COMMAND: runOnce(`${longLines(MANY)}; touch /run/written; ${AFTER_GO}; echo more`),
    },
    tmpfs: { '/var/log': 'size=1m,mode=1777' },
  });
  await untilWritten(node);
  await untilLogged(node, `app: ${MANY} `, 'log-writer: the log buffer cannot be written (ENOSPC');
  await collector.start();
  await until('the first line', async () => numbersIn(await collector.textsOf('app')).includes('1'));
  await until(
    'room in the buffer',
    async () =>
      (await node.exec(['dd', 'if=/dev/zero', 'of=/var/log/room', 'bs=100k', 'count=1'])).exitCode === 0,
  );
  await node.exec(['sh', '-c', 'rm /var/log/room; touch /run/go']);
  await until('a new line', async () => (await collector.textsOf('app')).includes('more'));
  const received = await collector.received();
  const missing = (received.at(-1)?.sequenceId ?? 0) - received.length;
  expect(missing).toBeGreaterThan(0);
  await until('the loss in the log', () => reportedLost(node), { accept: (lost) => lost === missing });
});

it('does not block the app while the shipper is paused, and loses no line when it is killed', async () => {
  await collector.start();
  const node = await startNode({
    env: { APP_COMMAND: runOnce(`${AFTER_GO}; ${longLines(MANY)}`) },
  });
  await until('a line', async () => (await collector.received()).length > 0);
  const shipper = '/run/rollcall/scandir/log-shipper';
  await node.exec(['s6-svc', '-p', shipper]);
  await until(
    'the shipper to be paused',
    async () => (await node.exec(['s6-svstat', '-o', 'paused', shipper])).stdout.trim() === 'true',
  );
  await node.exec(['touch', '/run/go']);
  await untilWritten(node);
  expect(numbersIn(await collector.textsOf('app'))).not.toContain(String(MANY));
  await node.exec(['s6-svc', '-k', shipper]);
  await until('the last line', async () => numbersIn(await collector.textsOf('app')).includes(String(MANY)));
  expect([...new Set(numbersIn(await collector.textsOf('app')))]).toEqual(numbersUpTo(MANY));
});

it('sends the last lines of all services when the container stops', async () => {
  await collector.start();
  const env = { APP_COMMAND: runOnce(`${AFTER_GO}; ${longLines(MANY)}`), ROLLCALL_LOG_LEVEL: 'debug' };
  const node = await startNode({ env });
  // The app starts before the other services, and before the collector listens.
  await until('the node to have started', async () => (await collector.file()).includes(CONNECTED));
  await node.exec(['touch', '/run/go']);
  await untilWritten(node);
  expect(await node.stop()).toBe(0);
  // The collector may write its file some time after receiving the lines.
  await until('the last line', async () => (await collector.textsOf('app')).includes('bye'));
  expect(numbersIn(await collector.textsOf('app'))).toEqual([...numbersUpTo(MANY), 'bye']);
  await until('the last line of the handler', async () =>
    (await collector.textsOf('handler')).join('\n').includes('"msg":"drained"'),
  );
  const lastOfAgent = (await ownLog(node, 'serf')).at(-1) ?? '';
  expect(lastOfAgent).not.toBe('');
  await until('the last line of the agent', async () =>
    (await collector.textsOf('serf')).includes(lastOfAgent),
  );
});

it('stops in time when the collector is away, and sends the remaining lines after the next start', async () => {
  const node = await startNode({ env: { APP_COMMAND: runOnce('seq 1 100') } });
  await untilWritten(node);
  // A shipper that is still starting would exit without a report.
  await untilLogged(node, 'is unreachable', CONNECTED);
  expect(await node.stop()).toBe(0);
  expect(await node.logs()).toMatch(/^log-shipper: exiting with \d+ lines that the collector may not have/m);
  await collector.start();
  await node.start();
  await until('the last line', async () => (await collector.textsOf('app')).includes('bye'));
  expect(await collector.textsOf('app')).toEqual([...numbersUpTo(100), 'bye']);
});

it('runs no process for logs unless a collector is configured', async () => {
  const node = await startNode({ env: { ROLLCALL_SYSLOG: '' } });
  await untilLogged(node, '"msg":"started"');
  expect(await node.list('/run/rollcall/scandir')).toEqual(['app', 'handler', 'serf']);
});
