import type { DrainResult } from '@rollcall/deploy';

export function drainText(node: string, result: DrainResult): string {
  if (result.kind === 'worker') {
    return result.hasExited
      ? `${node} is drained: its app has exited`
      : `${node} is drained, but its app did not exit before the timeout and is still finishing its work`;
  }
  const { balancers, peaks } = result;
  if (balancers.length === 0) return `${node} is drained; no balancer was using it`;
  const out = `${node} is out of rotation at ${balancers.map((each) => each.node).join(', ')}`;
  const total = [...peaks.values()].reduce((sum, each) => sum + each, 0);
  if (total === 0) return `${out}; no requests were in flight`;
  const summary = `${out}; ${total === 1 ? '1 request was' : `${total} requests were`} in flight`;
  const busy = balancers.filter(({ inFlight = 0 }) => inFlight > 0);
  if (busy.length === 0) return `${summary} and completed`;
  const remaining = busy.map((each) => `${each.inFlight} at ${each.node}`).join(', ');
  return `${summary}; still running after the drain timeout: ${remaining}`;
}
