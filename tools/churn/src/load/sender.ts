/**
 * The load generator, which runs in a separate process so that no other work delays it. It is open-loop:
 * requests are sent on schedule, because a client that waits for responses would reduce the load exactly when
 * the cluster is struggling.
 * Its last argument is `LoadOptions` as JSON. It stops when stdin closes, which includes the exit of its
 * parent.
 */
import { once } from 'node:events';
import { createHistogram } from 'node:perf_hooks';
import { oneOf, type Random, seeded } from '../random.ts';
import { Clients } from './clients.ts';
import {
  KINDS,
  type Kind,
  kinds,
  type LoadOptions,
  type RequestRecord,
  type SenderOutput,
} from './record.ts';

const REPORT_EVERY_MS = 250;

const { urls, rate, seed, mix }: LoadOptions = JSON.parse(process.argv.at(-1) ?? '');
const shares = kinds.flatMap((kind) => Array<Kind>(mix ? (mix[kind] ?? 0) : KINDS[kind].share).fill(kind));
if (shares.length === 0) throw new RangeError('the request mix is empty');
// Separate generators keep the sequence of request kinds independent of response timing.
const [forKinds, forContents]: [Random, Random] = [seeded(seed), seeded(seed + 1)];
const clients = new Clients(urls, forContents);
/** The send delays, in µs. */
const lag = createHistogram();
const inFlight = new Set<Promise<void>>();
let records: RequestRecord[] = [];

const report = (last: Pick<SenderOutput, 'lag'> = {}) => {
  console.log(JSON.stringify({ records, ...last } satisfies SenderOutput));
  records = [];
};
const reporting = setInterval(report, REPORT_EVERY_MS);

const startedAt = performance.now();
const dueAt = (id: number) => startedAt + (id * 1_000) / rate;
let sent = 0;
let timer: NodeJS.Timeout | undefined;
const sendDue = () => {
  for (const now = performance.now(); dueAt(sent) <= now; sent += 1) {
    lag.record(Math.ceil((now - dueAt(sent)) * 1_000) + 1);
    const request = clients.send(sent, oneOf(forKinds, shares) ?? 'get').then((record) => {
      records.push(record);
      inFlight.delete(request);
    });
    inFlight.add(request);
  }
  timer = setTimeout(sendDue, Math.max(0, dueAt(sent) - performance.now()));
};
sendDue();

await once(process.stdin.resume(), 'end');
clearTimeout(timer);
await Promise.all(inFlight);
clearInterval(reporting);
clients.close();
report({ lag: { p99: Math.round(lag.percentile(99) / 1_000), max: Math.round(lag.max / 1_000) } });
