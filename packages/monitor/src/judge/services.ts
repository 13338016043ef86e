import type { NodeService, PlainService } from '../protocol.ts';
import { type Finding, MINUTE, OUTAGE_DELAY, worstOf } from './finding.ts';
import type { Instance } from './instances.ts';

/** Clients are still served, and a scheduler may be replacing the node. */
const DEGRADED_DELAY = 2 * MINUTE;

type Service = NodeService | PlainService;
type Both<Value> = Readonly<Record<'whole' | 'part', Value>>;

export function wantedCount(wanted: Service): number {
  return (wanted.kind === 'container' ? wanted.containers : wanted.nodes).length;
}

/**
 * A service whose instances all crash has one problem, whether it is found to be down or in a loop first. One that has
 * lost only some has another, so that a later outage is announced too.
 *
 * @param open the kinds of its two problems. A crash loop stays with the one that has announced it.
 */
export function judgeService(
  wanted: Service,
  instances: readonly (Instance & { readonly crashes: Finding })[],
  open: Both<string | undefined>,
): Both<Finding> {
  const count = (...states: Instance['state'][]) =>
    instances.filter(({ state }) => states.includes(state)).length;
  const total = wantedCount(wanted);
  const crashes = worstOf(instances.map((each) => each.crashes));
  const isShort = count('up', 'drained', 'unknown') < total;
  const isServed = instances.some((each) => each.state === 'up' && each.crashes === 'good');
  if (!isServed || (open.whole && crashes !== 'good')) {
    const whole = isShort && count('up', 'unknown') === 0 ? outage(wanted, count('failing') > 0) : 'unknown';
    return { whole: open.part === 'crash-loop' ? whole : worstOf([crashes, whole]), part: 'unknown' };
  }
  const rest = count('up', 'drained') < total ? 'unknown' : 'good';
  return { whole: 'good', part: worstOf([crashes, isShort ? shortage(wanted, count('up')) : rest]) };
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
