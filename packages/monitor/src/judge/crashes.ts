/** Finds crash loops, including those in which the app is up at every check. */
import type { Observation } from '../observe/observation.ts';
import { containersOf, type Expected } from '../protocol.ts';
import { type Finding, MINUTE } from './finding.ts';

const WINDOW = 10 * MINUTE;
const CRASHES_IN_A_LOOP = 3;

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

/** @param isQuiet a command is changing the app, so restarts do not count */
export function nextCrashes(
  before: Crashes,
  expected: Expected,
  seen: Observation,
  isQuiet: boolean,
): Crashes {
  const next = new Map<string, History>();
  for (const [name, history] of before) {
    const ages = history.ages.map((age) => age + 1).filter((age) => age <= WINDOW);
    if (history.absence < WINDOW) next.set(name, { ...history, ages, absence: history.absence + 1 });
  }
  const note = (name: string, hasCrashed: boolean, marks?: Pick<History, 'boot' | 'lastCrash'>) => {
    const ages = [...(hasCrashed && !isQuiet ? [0] : []), ...(next.get(name)?.ages ?? [])];
    next.set(name, { ...marks, ages: ages.slice(0, CRASHES_IN_A_LOOP), absence: 0 });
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
  const [newest = WINDOW] = ages;
  if (newest > 0 || ages.length < CRASHES_IN_A_LOOP) return newest < suspicion(ages) ? 'unknown' : 'good';
  return {
    kind: 'crash-loop',
    subject,
    text: `${subject} is in a crash loop: ${name} keeps exiting.`,
    resolution: `${subject} has stopped crashing.`,
    delay: 1,
    // This outlasts the time between two crashes, also for a successor that lacks the history.
    recovery: MINUTE + Math.max(...ages),
  };
}

/** For how many checks an instance has to stay up after its last crash: twice as long as between its crashes. */
function suspicion(ages: readonly number[]): number {
  return ages.length < 2 ? 1 : (2 * (Math.max(...ages) - Math.min(...ages))) / (ages.length - 1);
}
