import type { NodeService, PlainService } from '../protocol.ts';
import { type Finding, isFault, MINUTE, OUTAGE_DELAY } from './finding.ts';
import type { Instance } from './instances.ts';

/** Clients are still served, and a scheduler may be replacing the node. */
const DEGRADED_DELAY = 2 * MINUTE;

type Service = NodeService | PlainService;

export function wantedCount(wanted: Service): number {
  return (wanted.kind === 'container' ? wanted.containers : wanted.nodes).length;
}

/**
 * A service whose instances all crash has one problem, whether it is found to be down or in a loop first. One that has
 * lost only some has another, so that a later outage is announced too.
 *
 * @param crashesOf judges the crashes of one instance
 */
export function judgeService(
  wanted: Service,
  instances: readonly Instance[],
  crashesOf: (instance: Instance) => Finding,
): { readonly whole: Finding; readonly part: Finding } {
  const count = (...states: Instance['state'][]) =>
    instances.filter(({ state }) => states.includes(state)).length;
  const loop = instances.map(crashesOf).find(isFault);
  const total = wantedCount(wanted);
  const isComplete = count('up', 'drained', 'unknown') >= total;
  if (!instances.some((each) => each.state === 'up' && crashesOf(each) === 'good')) {
    const isDown = !isComplete && count('up', 'unknown') === 0;
    return { whole: loop ?? (isDown ? outage(wanted, count('failing') > 0) : 'unknown'), part: 'unknown' };
  }
  if (loop || !isComplete) return { whole: 'good', part: loop ?? shortage(wanted, count('up')) };
  const isCertain = count('up', 'drained') >= total && instances.every((each) => crashesOf(each) === 'good');
  return { whole: 'good', part: isCertain ? 'good' : 'unknown' };
}

function outage({ kind, service }: Service, isRunning: boolean): Finding {
  const common = { subject: service, resolution: `${service} is up again.`, delay: OUTAGE_DELAY };
  if (kind === 'job' || kind === 'backup')
    return { ...common, kind, text: `${service} starts no runs: its node is not running.` };
  const failure =
    kind === 'container' ? 'it does not respond on any port' : 'its app exits or fails its health check';
  return {
    ...common,
    kind: 'down',
    text: `${service} is down: ${isRunning ? failure : 'it is not running'}.`,
  };
}

function shortage(wanted: Service, up: number): Finding {
  const { service } = wanted;
  return {
    kind: 'degraded',
    subject: service,
    text: `${service} has only ${up} of its ${wantedCount(wanted)} replicas.`,
    resolution: `${service} has all its replicas again.`,
    delay: DEGRADED_DELAY,
  };
}
