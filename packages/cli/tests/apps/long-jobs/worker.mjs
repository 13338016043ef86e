// Takes each job NAME.QUEUE from /queue, works on it until NAME.end exists, and records what happens in NAME.log.
import { appendFileSync, existsSync, readdirSync, unlinkSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const { QUEUE, VERSION } = process.env;
let job;
let isStopping = false;

function record(event) {
  console.log(`${job} ${event}`);
  appendFileSync(`/queue/${job}.log`, `${event}\n`);
}

process.on('SIGTERM', () => {
  isStopping = true;
  if (!job) return;
  record('SIGTERM');
  writeFileSync(`/queue/${job}.signaled`, '');
});

while (!isStopping) {
  const file = readdirSync('/queue').find((name) => name.endsWith(`.${QUEUE}`));
  if (file) {
    unlinkSync(`/queue/${file}`);
    [job] = file.split('.');
    record(`started by ${VERSION}`);
    while (!existsSync(`/queue/${job}.end`)) await sleep(100);
    record('finished');
    job = undefined;
  }
  await sleep(100);
}
