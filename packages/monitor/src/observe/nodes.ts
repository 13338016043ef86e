import { type Context, getJson, reportQuery } from '@rollcall/handler';
import type { View } from '@rollcall/membership';
import * as v from 'valibot';
import { balancerState, type Report, roleReport, type SeenNode } from './observation.ts';

const TIMEOUT_MS = 3_000;
const BALANCER_STATE = { port: 1936, path: '/rollcall/state', timeoutMs: TIMEOUT_MS, maxLength: 16_000_000 };

/**
 * Asks all live members for their reports, and the balancers for their state.
 *
 * @param before the previous result. An answer is one UDP packet, so a node that misses a query keeps its report.
 */
export async function observeNodes(
  { members }: View,
  before: readonly SeenNode[],
  queries: Context<unknown>['queries'],
  signal: AbortSignal,
): Promise<SeenNode[]> {
  const live = members.flatMap((member) => (member.status === 'alive' && 'tags' in member ? [member] : []));
  // The names of all nodes would not fit in the query.
  const { answers } = await queries.ask(reportQuery, null, {
    timeoutMs: TIMEOUT_MS,
    until: (answered) => live.every(({ name }) => answered.has(name)),
    signal,
  });
  return await Promise.all(
    live.map(async ({ name, address, tags }) => {
      const answer = answers.get(name);
      const role = v.safeParse(roleReport, answer?.role ?? {});
      const report: Report | undefined =
        answer && role.success
          ? { ...answer, ...role.output }
          : before.find((node) => node.name === name && node.tags.boot === tags.boot)?.report;
      const state =
        tags.role === 'balancer'
          ? await getJson({ ...BALANCER_STATE, host: address }, balancerState)
          : undefined;
      return { name, tags, report, state };
    }),
  );
}
