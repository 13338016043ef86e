/** Balancers count the responses of the last five minutes in steps, so no counter has to survive their restarts. */
import type { Observation } from '../observe/observation.ts';
import { type Finding, MINUTE } from './finding.ts';

const STEP_MS = 10_000;
const STEPS = 30;
const FAILURES_MIN = 10;
const HIGH_SHARE = 0.05;
const NORMAL_SHARE = 0.02;
/** Fewer requests show a recovery only if they are those of the whole five minutes. */
const CONVINCING_REQUESTS = 100;

/** @param calmMs for how long nothing else has explained the service's errors */
export function judgeErrors(service: string, calmMs: number, { nodes }: Observation): Finding {
  const count = Math.min(STEPS, Math.floor(calmMs / STEP_MS));
  const steps = nodes
    .flatMap(({ state }) => state?.requests ?? [])
    .filter((each) => each.service === service)
    .flatMap((each) => each.steps.map((step, index) => ({ ...step, age: each.steps.length - 1 - index })))
    .filter(({ age }) => age < count);
  const requests = steps.reduce((sum, step) => sum + step.requests, 0);
  const failures = steps.reduce((sum, step) => sum + step.failures, 0);
  const ages = steps.filter((step) => step.failures > 0).map(({ age }) => age);
  // A single burst, as when a node crashes, can span two steps.
  const isLasting = Math.max(...ages) - Math.min(...ages) >= 2;
  if (isLasting && failures >= FAILURES_MIN && failures >= HIGH_SHARE * requests) {
    return {
      kind: 'errors',
      subject: service,
      text: `${service} has a high error rate: ${failures} of its last ${requests} responses had a 5xx status.`,
      resolution: `The error rate of ${service} is back to normal.`,
      delay: MINUTE,
    };
  }
  const isConvincing = count === STEPS || requests >= CONVINCING_REQUESTS;
  return isConvincing && failures < NORMAL_SHARE * requests ? 'good' : 'unknown';
}
