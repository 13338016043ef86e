/** Asks the members what they use, and derives events from their reports. */

import { type Context, type NodeUsage, reportQuery, steadyNow, usageQuery } from '@rollcall/handler';
import type { View } from '@rollcall/membership';
import * as v from 'valibot';
import type { AppEvent, Sample } from './format.ts';

const TIMEOUT_MS = 5_000;
/** A TAI64 label is 2^62 plus the seconds in TAI, which is this far ahead of UTC. */
const TAI_SECONDS = 37;

const run = v.object({ startedAt: v.number(), endedAt: v.optional(v.number()), outcome: v.string() });
const roleReport = v.fallback(
  v.object({ service: v.optional(v.string()), schedule: v.optional(v.object({ runs: v.array(run) })) }),
  {},
);

export interface SeenMember {
  readonly node: string;
  readonly boot: string;
  readonly service: string;
  readonly isHealthy: boolean;
  /** A node of an earlier version has none. */
  readonly usage: NodeUsage | undefined;
  /** On the monotonic clock. */
  readonly seenAt: number;
  readonly lastCrash: string | undefined;
  /** Newest first. */
  readonly runs: readonly v.InferOutput<typeof run>[];
}

export async function askMembers({
  view,
  queries,
}: Pick<Context<unknown>, 'view' | 'queries'>): Promise<SeenMember[]> {
  const live = (view()?.members ?? []).flatMap((each) =>
    each.status === 'alive' && 'tags' in each ? each : [],
  );
  const options = {
    timeoutMs: TIMEOUT_MS,
    until: (answered: ReadonlyMap<string, unknown>) => live.every(({ name }) => answered.has(name)),
  };
  const seenAt = steadyNow();
  const [usages, reports] = await Promise.all([
    queries.ask(usageQuery, null, options),
    queries.ask(reportQuery, null, options),
  ]);
  return live.flatMap(({ name: node, tags }) => {
    const [usage, report] = [usages.answers.get(node), reports.answers.get(node)];
    if (!report) return [];
    const { service = 'service' in tags ? tags.service : tags.role, schedule } = v.parse(
      roleReport,
      report.role,
    );
    const { isHealthy, lastCrash } = report;
    return {
      node,
      boot: tags.boot,
      service,
      usage,
      seenAt,
      isHealthy,
      lastCrash,
      runs: schedule?.runs ?? [],
    };
  });
}

/** A node appears once it has been seen twice, which its CPU use needs. */
export function nodeReadings(before: readonly SeenMember[], now: readonly SeenMember[]): Sample['nodes'] {
  const earlier = new Map(before.map((each) => [each.boot, each]));
  return now.flatMap(({ node, service, boot, usage, seenAt }) => {
    const last = earlier.get(boot);
    if (!usage || !last?.usage) return [];
    const cpu = Math.max(0, (100_000 * (usage.cpuSeconds - last.usage.cpuSeconds)) / (seenAt - last.seenAt));
    return { node, service, weight: 1, cpu, memory: Math.round(usage.memoryBytes / 2 ** 20) };
  });
}

/** A container that has died as a whole cannot report that. */
export function lossEvents(before: readonly SeenMember[], view: View | undefined, at: number): AppEvent[] {
  return before.flatMap(({ node, service, boot }) => {
    const member = view?.members.find(({ name }) => name === node);
    if (member?.status === 'failed')
      return { at, kind: 'crash', text: `${node} of ${service} stopped responding.` };
    const isNew = member?.status === 'alive' && 'tags' in member && member.tags.boot !== boot;
    return isNew ? { at, kind: 'restart', text: `${node} of ${service} started again.` } : [];
  });
}

/** Their times and texts come from the member, so that all balancers agree on them. */
export function memberEvents({ node, service, usage, lastCrash = '', runs }: SeenMember): AppEvent[] {
  const crashedAt = (Number.parseInt(lastCrash.slice(2, 17), 16) - TAI_SECONDS) * 1000;
  const kind = /^(rollcall-)?backup-/.test(service) ? 'backup' : 'job';
  return [
    {
      at: crashedAt,
      kind: 'crash',
      text: `${node} of ${service} crashed (${lastCrash.slice(26).replace('exitcode', 'exit code')}).`,
    },
    {
      at: Date.parse(usage?.killedAt ?? ''),
      kind: 'memory',
      text: `${node} of ${service} ran out of memory.`,
    },
    ...runs.map(({ startedAt, endedAt, outcome }) =>
      endedAt === undefined
        ? { at: startedAt, kind, text: `${service} started.` }
        : {
            at: endedAt,
            kind: outcome === 'succeeded' ? kind : `failed ${kind}`,
            text: `${service} ${outcome} after ${Math.round((endedAt - startedAt) / 1000)} s.`,
          },
    ),
  ].filter(({ at }) => at > 0);
}
