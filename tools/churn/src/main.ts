import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import yargs from 'yargs';
import { hideBin } from 'yargs/helpers';
import { picture } from './account/picture.ts';
import { report } from './account/report.ts';
import { isKept } from './account/summary.ts';
import { type Run, run } from './run.ts';

const RESULTS = fileURLToPath(new URL('../../../.rollcall/churn', import.meta.url));

const options = await yargs(hideBin(process.argv))
  .scriptName('churn')
  .usage(
    '$0\n\nRuns a load test on a temporary cluster while members join and leave, and accounts for every request.',
  )
  .options({
    minutes: { type: 'number', default: 2, describe: 'Duration of the run' },
    rate: { type: 'number', default: 300, describe: 'Requests per second' },
    seed: { type: 'number', default: 1, describe: 'Random seed; the same seed gives the same schedule' },
    balancers: {
      type: 'number',
      default: 2,
      describe: 'Number of balancers; clients use all of them',
    },
    joins: { type: 'number', default: 8, describe: 'Number of nodes that join' },
    stops: { type: 'number', default: 8, describe: 'Number of nodes that are stopped' },
    kills: {
      type: 'number',
      default: 3,
      describe: 'Number of containers that are killed with SIGKILL and replaced',
    },
    crashes: { type: 'number', default: 1, describe: 'Number of times each process is killed with SIGKILL' },
    reloads: { type: 'number', default: 1, describe: 'Number of template changes' },
  })
  .strict()
  .version(false)
  .parse();

const { minutes, rate, seed, balancers, joins, stops, kills, crashes, reloads } = options;
const startedAt = new Date();
const result = await run({
  durationMs: minutes * 60_000,
  rate,
  seed,
  balancers,
  // This matches the default of ROLLCALL_DRAIN_SECONDS.
  drainSeconds: 5,
  totals: {
    join: joins,
    stop: stops,
    kill: kills,
    'crash app': crashes,
    'crash node handler': crashes,
    'crash node serf': crashes,
    'crash balancer handler': crashes,
    'crash balancer serf': crashes,
    'crash haproxy': crashes,
    reload: reloads,
  },
  onDue: ({ what, at }) => console.error(`${Math.round(at / 1_000)} s: ${what}`),
});
const text = report(result.summary);
console.log(`\n${text}\n\nWritten to ${await save(result)}`);
process.exitCode = isKept(result.summary) ? 0 : 1;

/** @returns the directory of `result.json`, `result.md`, `picture.svg` and `logs` */
async function save({ ledger, windows, summary, logs }: Run): Promise<string> {
  const directory = join(RESULTS, startedAt.toISOString().replace(/[:.]/g, '-'));
  await mkdir(join(directory, 'logs'), { recursive: true });
  const title = `${minutes} min, ${rate} requests/s, balancers: ${balancers}, seed ${seed}`;
  const content = {
    options: { minutes, rate, seed, balancers },
    ...summary,
    broken: summary.broken.length,
    windows,
  };
  await writeFile(join(directory, 'result.json'), `${JSON.stringify(content, null, 2)}\n`);
  await writeFile(join(directory, 'result.md'), `# ${title}\n\n${text}\n`);
  await writeFile(join(directory, 'picture.svg'), picture(ledger, windows, title));
  for (const [node, log] of logs) await writeFile(join(directory, 'logs', `${node}.log`), log);
  return directory;
}
