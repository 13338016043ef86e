import { isDeepStrictEqual } from 'node:util';
import { collectorImage, LogCollector, request, until } from '@rollcall/testkit';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import { hold } from '../errors.ts';

const PORT = 3000;

/** An app that logs each request, and would block if its output were not consumed. */
const APP = `require('node:http').createServer((request, response) => {
  console.log(request.method, request.url, response.statusCode);
  response.end();
}).listen(${PORT});
`;

/** The number of requests in each state of the collector. Each request logs one line. */
const REQUESTS = { up: 20, down: 200, restarted: 20 };
type Phase = keyof typeof REQUESTS;

/** Checks that a node's log lines all arrive in order, even if the collector is stopped and restarted. */
export async function collectLogs(lab: LabCluster): Promise<void> {
  const { stage, network } = lab.cluster;
  const collector = await LogCollector.create(stage, await collectorImage(stage), network);
  await collector.start();
  const s3 = await lab.web('s3', {
    env: {
      ROLLCALL_SYSLOG: 'tcp://logs',
      ROLLCALL_COMMAND: 'node /app/server.cjs',
      // An HTTP health check would appear among the logged requests.
      ROLLCALL_CHECK: 'tcp',
    },
    files: { '/app/server.cjs': APP },
    ports: [PORT],
  });
  const url = `http://127.0.0.1:${s3.container.port(PORT)}`;
  await until('a response from s3', () => request(`${url}/first`));
  const untilCollected = (line: string) =>
    until(`"${line}" at the collector`, async () => (await collector.textsOf('app')).includes(line));

  const up = await sendRequests(url, 'up');
  await untilCollected(lineOf('up', REQUESTS.up));
  lab.log('the collector is stopped');
  await collector.stop();
  const down = await sendRequests(url, 'down');
  await until('s3 to log that the collector is unreachable', async () =>
    (await s3.container.logs()).includes('is unreachable'),
  );
  lab.log('the collector is restarted');
  await collector.start();
  const restarted = await sendRequests(url, 'restarted');
  await untilCollected(lineOf('restarted', REQUESTS.restarted));

  const ids = (await collector.received()).map(({ sequenceId }) => sequenceId);
  const came = [...new Set(ids)];
  hold(
    came.every((id, index) => id === index + 1),
    'all lines arrived in order',
    came,
  );
  const expected = (Object.keys(REQUESTS) as Phase[]).flatMap(linesOf);
  const collected = [...new Set(await collector.textsOf('app'))].filter((line) => expected.includes(line));
  hold(isDeepStrictEqual(collected, expected), 'each request has its line at the collector', collected);
  // The engine's log may lag slightly.
  await until('each request in docker logs', async () => {
    const logged = (await s3.container.logs()).split('\n').map((line) => line.replace(/^app: /, ''));
    return isDeepStrictEqual(
      logged.filter((line) => expected.includes(line)),
      expected,
    );
  });

  await lab.saveLogs('docker-logs-s3.txt', s3);
  await lab.save('collected.log', await collector.file());
  const doubled = ids.length - came.length;
  const lines = `received lines 1 to ${came.length} of s3: none missing, ${doubled} duplicated`;
  await lab.save('answers.txt', [HEADER, up, down, restarted, '', lines, ''].join('\n'));
}

const HEADER = row('collector', 'responses', 'slowest');

/** Sends a phase's requests sequentially. @returns a table row with their count and the slowest response time */
async function sendRequests(url: string, phase: Phase): Promise<string> {
  let slowestMs = 0;
  for (let number = 1; number <= REQUESTS[phase]; number += 1) {
    const from = performance.now();
    const { status } = await request(`${url}/${phase}/${number}`);
    slowestMs = Math.max(slowestMs, performance.now() - from);
    hold(status === 200, `s3 responds while the collector is ${phase}`, status);
  }
  return row(phase, String(REQUESTS[phase]), `${Math.ceil(slowestMs)} ms`);
}

function linesOf(phase: Phase): string[] {
  return Array.from({ length: REQUESTS[phase] }, (_, index) => lineOf(phase, index + 1));
}

function lineOf(phase: Phase, number: number): string {
  return `GET /${phase}/${number} 200`;
}

function row(collector: string, ...cells: readonly string[]): string {
  return [collector.padEnd(9), ...cells.map((cell) => cell.padStart(16))].join('');
}
