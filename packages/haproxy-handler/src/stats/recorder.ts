/** Records a sample each minute. Nothing that serves traffic waits for it. */

import { busyShare, type Context, hostUsage, readDisk } from '@rollcall/handler';
import * as v from 'valibot';
import { readMonitorStatus } from '../page/monitor-status.ts';
import type { EndedRequest } from '../requests/request-line.ts';
import type { RequestStatistics } from '../requests/request-statistics.ts';
import { type AppEvent, floorTo, HOUR_MS, MINUTE_MS, STATS_DIRECTORY } from './format.ts';
import { askMembers, lossEvents, memberEvents, nodeReadings, type SeenMember } from './members.ts';
import { PathTotals } from './paths.ts';
import type { StatsStore } from './store.ts';
import { eventKey, Total } from './total.ts';

/** After the full minute, so that its last step has ended. */
const DELAY_MS = 200;
/** A new balancer leaves older events to its predecessor. */
const EVENT_AGE_MS = 5 * MINUTE_MS;
const PATHS_MAX = 5;

const monitorStatus = v.fallback(
  v.object({ problems: v.array(v.object({ text: v.string(), since: v.number() })) }),
  { problems: [] },
);

export class Recorder {
  /** As of the last minute. */
  members: readonly SeenMember[] = [];
  readonly #context: Pick<Context<unknown>, 'view' | 'queries' | 'log'>;
  readonly #store: StatsStore;
  readonly #requests: RequestStatistics;
  #paths = new PathTotals();
  #host = hostUsage();
  #known = new Set<string>();
  #compactedAt = 0;
  #isFailing = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    context: Pick<Context<unknown>, 'view' | 'queries' | 'log'>,
    store: StatsStore,
    requests: RequestStatistics,
  ) {
    this.#context = context;
    this.#store = store;
    this.#requests = requests;
    this.#schedule();
  }

  add(request: EndedRequest): void {
    this.#paths.addRequest(request);
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer);
    await this.#tolerating(() => this.#recordTraffic(floorTo(Date.now(), MINUTE_MS), true));
  }

  #schedule(): void {
    const at = floorTo(Date.now(), MINUTE_MS);
    const record = async () => {
      this.#schedule();
      // The counts are safe before the wait for the members.
      await this.#recordTraffic(at, false)
        .finally(() => this.#recordMembers(at))
        .finally(() => this.#compactIfDue(at));
    };
    this.#timer = setTimeout(() => this.#tolerating(record), at + MINUTE_MS + DELAY_MS - Date.now()).unref();
  }

  async #recordTraffic(at: number, isFinal: boolean): Promise<void> {
    const total = new Total().add({
      services: this.#requests.take(isFinal),
      paths: this.#paths.worst(PATHS_MAX),
    });
    const [before, now] = [this.#host, hostUsage()];
    [this.#paths, this.#host] = [new PathTotals(), now];
    const { bytes = 0, freeBytes = 0 } = (await readDisk(STATS_DIRECTORY)) ?? {};
    const host = {
      host: '',
      weight: 1,
      cpu: 100 * busyShare(before, now),
      memory: usedPercent(now.availableBytes, now.memoryBytes),
      disk: usedPercent(freeBytes, bytes),
    };
    const kill = {
      at,
      kind: 'memory',
      text: 'A process on the server was killed for lack of memory in this minute.',
    };
    await this.#store.append(
      total.add({ hosts: [host], events: now.kills > before.kills ? [kill] : [] }).sample(at),
    );
  }

  async #recordMembers(at: number): Promise<void> {
    const [members, monitor] = await Promise.all([
      askMembers(this.#context).catch(() => []),
      readMonitorStatus(this.#context.view()),
    ]);
    const nodes = nodeReadings(this.members, members);
    const alerts = v.parse(monitorStatus, monitor).problems.map(({ since, text }) => ({
      at: since,
      kind: 'alert',
      text: text.replace('Recovering from: ', ''),
    }));
    const all = [
      ...members.flatMap(memberEvents),
      ...lossEvents(this.members, this.#context.view(), at),
      ...alerts,
    ];
    // The text of an alert changes while it lasts.
    const keyOf = (event: AppEvent) => (event.kind === 'alert' ? `${event.at}` : eventKey(event));
    const events = all.filter((each) => each.at > at - EVENT_AGE_MS && !this.#known.has(keyOf(each)));
    this.members = members;
    await this.#store.append(new Total().add({ nodes, events }).sample(at));
    this.#known = new Set(all.map(keyOf));
  }

  async #compactIfDue(at: number): Promise<void> {
    if (Math.abs(at - this.#compactedAt) < HOUR_MS) return;
    this.#compactedAt = at;
    await this.#store.compact(at);
  }

  async #tolerating(work: () => Promise<void>): Promise<void> {
    try {
      await work();
      this.#isFailing = false;
    } catch (err) {
      if (!this.#isFailing)
        this.#context.log.warn({ err }, 'cannot record the history; traffic is not affected');
      this.#isFailing = true;
    }
  }
}

const usedPercent = (free: number, all: number) => (all > 0 ? Math.round(100 * (1 - free / all)) : 0);
