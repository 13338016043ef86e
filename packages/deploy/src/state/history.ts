import type { ContainerLife } from '../engine/engine.ts';
import { balancerView, type Statuses } from './node-status.ts';

/** Something that happened to a node. */
export interface HistoryEvent {
  /** ISO 8601, UTC. */
  readonly at: string;
  /** The observer: a balancer or the engine. */
  readonly by: string;
  readonly what: string;
  readonly cause: string;
}

/** Returns a node's events, as the balancers and the engine saw them, in chronological order. */
export function buildHistory(
  node: string,
  balancers: Statuses,
  container: { readonly image: string; readonly life: ContainerLife } | undefined,
): HistoryEvent[] {
  const seen = [...balancers].flatMap(([by, status]) =>
    (balancerView(status)?.stories[node] ?? []).map((event): HistoryEvent => ({ by, ...event })),
  );
  return [...seen, ...(container ? engineEvents(container.image, container.life) : [])].sort(
    (a, b) => Date.parse(a.at) - Date.parse(b.at),
  );
}

function engineEvents(image: string, life: ContainerLife): HistoryEvent[] {
  const { createdAt, startedAt, endedAt, outOfMemory, restarts } = life;
  const event = (at: Date, what: string, cause: string): HistoryEvent => {
    return { at: at.toISOString(), by: 'engine', what, cause };
  };
  const restart = restarts > 0 ? `by the engine, restart ${restarts}` : '';
  return [
    event(createdAt, 'created', `from ${image}`),
    ...(startedAt ? [event(startedAt, 'started', restart)] : []),
    ...(endedAt ? [event(endedAt, 'ended', outOfMemory ? 'out of memory' : exitText(life))] : []),
  ];
}

/** Once a container is running again, the engine no longer reports its previous exit code. */
function exitText({ state, exitCode }: ContainerLife): string {
  return state === 'running' || state === 'paused' ? 'the previous run' : `exit code ${exitCode}`;
}
