import { Percentiles } from '../requests/percentiles.ts';
import type { AppEvent, Sample } from './format.ts';
import { PathTotals } from './paths.ts';

const PATHS_MAX = 5;
const EVENTS_MAX = 40;

/** Merges the samples of several periods or writers. CPU is an average, and memory and disk are peaks. */
export class Total {
  readonly #services = new Map<string, { errors: number; durations: Percentiles }>();
  readonly #nodes = new Map<string, Sample['nodes'][number]>();
  readonly #hosts = new Map<string, Sample['hosts'][number]>();
  readonly #events = new Map<string, AppEvent>();
  readonly #paths = new PathTotals();

  add({ services = [], paths = [], nodes = [], hosts = [], events = [] }: Partial<Sample>): this {
    for (const { service, errors, durations } of services) {
      const total = this.#services.get(service) ?? { errors: 0, durations: new Percentiles() };
      this.#services.set(service, total);
      total.errors += errors;
      for (const pair of durations) total.durations.add(...pair);
    }
    for (const each of paths) this.#paths.add(each);
    for (const each of nodes) mergeInto(this.#nodes, `${each.service} ${each.node}`, each);
    for (const each of hosts)
      mergeInto(this.#hosts, each.host, {
        ...each,
        disk: Math.max(each.disk, this.#hosts.get(each.host)?.disk ?? 0),
      });
    for (const each of events) this.#events.set(eventKey(each), each);
    return this;
  }

  sample(at: number): Sample {
    return {
      at,
      services: [...this.#services].map(([service, { errors, durations }]) => ({
        service,
        errors,
        durations: durations.pairs(),
      })),
      paths: this.#paths.worst(PATHS_MAX),
      nodes: [...this.#nodes.values()].map(rounded),
      hosts: [...this.#hosts.values()].map(rounded),
      events: notable([...this.#events.values()], EVENTS_MAX),
    };
  }
}

/** Each balancer records the same event. */
export const eventKey = ({ at, text }: AppEvent) => `${at} ${text}`;

/** Drops the older events of the most frequent kinds, so that a job's runs cannot hide a deploy. */
export function notable(events: readonly AppEvent[], max: number): AppEvent[] {
  const counts = new Map<string, number>();
  const ranked = events
    .toSorted((a, b) => b.at - a.at)
    .map((event) => {
      const rank = counts.get(event.kind) ?? 0;
      counts.set(event.kind, rank + 1);
      return { event, rank };
    });
  return ranked
    .sort((a, b) => a.rank - b.rank)
    .slice(0, max)
    .map(({ event }) => event)
    .sort((a, b) => a.at - b.at);
}

type Reading = Record<'weight' | 'cpu' | 'memory', number>;

function mergeInto<T extends Reading>(all: Map<string, T>, key: string, more: T): void {
  const { weight = 0, cpu = 0, memory = 0 } = all.get(key) ?? {};
  const sum = weight + more.weight;
  all.set(key, {
    ...more,
    weight: sum,
    cpu: (cpu * weight + more.cpu * more.weight) / (sum || 1),
    memory: Math.max(memory, more.memory),
  });
}

const rounded = <T extends Reading>(reading: T): T => ({
  ...reading,
  cpu: Math.round(reading.cpu * 10) / 10,
});
