/** Finds crash loops, including those in which the app is up at every check. */
import type { Observation } from '../observe/observation.ts';
import { containersOf, type Expected } from '../protocol.ts';
import { type Finding, HOUR, MINUTE } from './finding.ts';

const FAST_LOOP = { crashes: 3, within: 10 * MINUTE };
const SLOW_LOOP = { crashes: 5, within: HOUR };

interface History {
  /** How many checks ago its latest crashes were, newest first. */
  readonly ages: readonly number[];
  /** The number of checks since it was last seen. */
  readonly absence: number;
  readonly boot?: string;
  readonly lastCrash?: string | undefined;
}

/** By the name of the node or container. */
export type Crashes = ReadonlyMap<string, History>;

/** @param isQuiet whether a command explains the restarts of a node or container */
export function nextCrashes(
  before: Crashes,
  expected: Expected,
  seen: Observation,
  isQuiet: (name: string) => boolean,
): Crashes {
  const next = new Map<string, History>();
  for (const [name, history] of before) {
    const ages = history.ages.map((age) => age + 1).filter((age) => age <= SLOW_LOOP.within);
    if (history.absence < SLOW_LOOP.within)
      next.set(name, { ...history, ages, absence: history.absence + 1 });
  }
  const note = (name: string, hasCrashed: boolean, marks?: Pick<History, 'boot' | 'lastCrash'>) => {
    const ages = [...(hasCrashed && !isQuiet(name) ? [0] : []), ...(next.get(name)?.ages ?? [])];
    next.set(name, { ...marks, ages: ages.slice(0, SLOW_LOOP.crashes), absence: 0 });
  };
  for (const { name, tags, report } of seen.nodes) {
    const last = before.get(name);
    const marks = { boot: tags.boot, lastCrash: report?.lastCrash ?? last?.lastCrash };
    note(name, last !== undefined && (last.boot !== marks.boot || last.lastCrash !== marks.lastCrash), marks);
  }
  for (const { id, name } of containersOf(expected)) note(name, seen.containers.get(id)?.hasExited ?? false);
  return next;
}

export function judgeCrashes(subject: string, name: string, crashes: Crashes): Finding {
  const ages = crashes.get(name)?.ages ?? [];
  const latest = ages.slice(0, FAST_LOOP.crashes);
  const recent = latest.filter((age) => age <= FAST_LOOP.within);
  const isLoop = recent.length === FAST_LOOP.crashes || ages.length === SLOW_LOOP.crashes;
  if (ages[0] !== 0 || !isLoop) return Math.min(...recent) < suspicion(recent) ? 'unknown' : 'good';
  return {
    kind: 'crash-loop',
    subject,
    text: `${subject} is in a crash loop: ${name} keeps exiting.`,
    resolution: `${subject} has stopped crashing.`,
    delay: 1,
    // This outlasts the time between two crashes, also for a successor that lacks the history.
    recovery: MINUTE + Math.max(...latest),
  };
}

/** For how many checks an instance has to stay up after its last crash: twice as long as between its crashes. */
function suspicion(ages: readonly number[]): number {
  return ages.length < 2 ? 1 : (2 * (Math.max(...ages) - Math.min(...ages))) / (ages.length - 1);
}
