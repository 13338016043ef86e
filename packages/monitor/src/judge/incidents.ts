/** Turns the findings of many checks into one message at the start of a problem, and one at its end. */
import type { Incident } from '../state.ts';
import type { Message } from '../webhook/message.ts';
import { type Fault, type Finding, type Findings, HOUR, isFault, MINUTE } from './finding.ts';

/** A problem that returns within this time is flapping. It is also the longest recovery. */
const FLAP_WINDOW = HOUR;
const FLAP_FACTOR = 5;
/** Sums of fractions are inexact. */
const COMPLETE = 1 - 1e-9;

export type Notice = Omit<Message, 'id' | 'app' | 'time'>;

/** These are not stored, because losing them only delays a message or shortens a recovery. */
export interface Streaks {
  /** How far each key is on its way to the start of a problem, or to its end, from 0 to 1. */
  readonly progress: ReadonlyMap<string, number>;
  readonly ended: readonly { readonly key: string; readonly recovery: number; readonly age: number }[];
}

export interface Step {
  readonly incidents: Incident[];
  readonly streaks: Streaks;
  readonly notices: Notice[];
}

export function advance(open: readonly Incident[], before: Streaks, list: Findings, now: number): Step {
  const findings = new Map(list);
  const progress = new Map<string, number>();
  const ended = before.ended
    .map((each) => ({ ...each, age: each.age + 1 }))
    .filter(({ age }) => age < FLAP_WINDOW);
  const step: Step = { incidents: [], notices: [], streaks: { progress, ended } };
  const completes = (key: string, checks: number) => {
    const sum = (before.progress.get(key) ?? 0) + 1 / checks;
    if (sum < COMPLETE) progress.set(key, sum);
    return sum >= COMPLETE;
  };
  for (const incident of open) {
    const { key, recovery } = incident;
    const finding = findings.get(key) ?? findings.get(key.replace(/:.*/s, ''));
    findings.delete(key);
    if ((finding ?? 'good') === 'good' && completes(key, finding ? recovery : MINUTE)) {
      step.notices.push(resolved(incident, finding));
      ended.unshift({ key, recovery, age: 0 });
    } else step.incidents.push(updated(incident, finding));
  }
  for (const [key, fault] of findings) {
    if (!isFault(fault) || !completes(key, fault.delay)) continue;
    const incident = started(key, fault, ended, now);
    step.incidents.push(incident);
    step.notices.push(firing(incident));
  }
  // Two problems can have the same end, such as a disk that was nearly full and then full.
  return {
    ...step,
    notices: [...new Map(step.notices.map((each) => [JSON.stringify(each), each])).values()],
  };
}

function started(key: string, fault: Fault, ended: Streaks['ended'], since: number): Incident {
  const { kind, subject, text, resolution, recovery = MINUTE } = fault;
  const damped = Math.min(FLAP_WINDOW, FLAP_FACTOR * (ended.find((each) => each.key === key)?.recovery ?? 0));
  return { key, kind, subject, text, resolution, since, recovery: Math.max(recovery, damped) };
}

/** The kind and the subject stay, so that a receiver can match the two messages. */
function updated(incident: Incident, finding: Finding | undefined): Incident {
  if (!isFault(finding)) return incident;
  return { ...incident, text: finding.text, recovery: Math.max(incident.recovery, finding.recovery ?? 0) };
}

/** A problem stays open for a while after its fault, and must not read as a current fault then. */
export function withRecovery(incident: Incident, { progress }: Streaks): Incident {
  return progress.has(incident.key) ? { ...incident, text: `Recovering from: ${incident.text}` } : incident;
}

export function firing({ kind, subject, text }: Incident): Notice {
  return { status: 'firing', kind, subject, text };
}

function resolved({ kind, subject, resolution }: Incident, finding: Finding | undefined): Notice {
  const text = finding ? resolution : `${subject ?? `The ${kind}`} is no longer monitored.`;
  return { status: 'resolved', kind, subject, text };
}
