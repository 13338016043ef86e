import type { NodeResponses, RecentRequests } from '@rollcall/haproxy-handler';
import * as v from 'valibot';
import { stateProgram } from '../engine/balancer-programs.ts';
import type { Engine } from '../engine/engine.ts';
import { nodeArguments } from '../engine/exec-program.ts';
import { type PolledProgram, pollProgram } from '../engine/poll-program.ts';
import type { FoundContainer } from '../model/container.ts';

/** A balancer's services and their recent traffic. */
export interface BalancerState {
  readonly services: readonly {
    readonly service: string;
    readonly routes: readonly string[];
    readonly settings?: readonly string[];
    readonly inMaintenance?: boolean;
    readonly isClosed?: boolean;
  }[];
  readonly requests: readonly Omit<RecentRequests, 'steps'>[];
  /** Balancers of earlier releases do not count these. */
  readonly responses?: readonly NodeResponses[];
}

const count = v.object({ responses: v.number(), errors: v.number() });
const outcomes = v.object({
  responses: v.exactOptional(v.number()),
  errors: v.exactOptional(v.number()),
  rejected: v.exactOptional(v.number()),
  truncated: v.exactOptional(v.number()),
  slow: v.exactOptional(v.number()),
  unfinished: v.exactOptional(v.number()),
});
const urls = v.array(
  v.object({ url: v.string(), total: outcomes, recent: outcomes, waiting: v.number(), status: v.number() }),
);
const State = v.object({
  services: v.array(
    v.object({
      service: v.string(),
      routes: v.array(v.string()),
      settings: v.exactOptional(v.array(v.string())),
      inMaintenance: v.exactOptional(v.boolean()),
      isClosed: v.exactOptional(v.boolean()),
    }),
  ),
  requests: v.array(
    v.object({
      service: v.string(),
      counts: v.record(v.string(), v.number()),
      medianMs: v.exactOptional(v.number()),
      p95Ms: v.exactOptional(v.number()),
      failures: v.array(
        v.object({
          at: v.string(),
          method: v.string(),
          path: v.string(),
          status: v.number(),
          node: v.string(),
          ms: v.number(),
        }),
      ),
    }),
  ),
  responses: v.exactOptional(
    v.array(
      v.object({
        node: v.string(),
        total: count,
        recent: count,
        failing: v.array(v.string()),
        urls: v.exactOptional(urls),
      }),
    ),
  ),
});

const Responses = v.pick(State, ['responses']);

/** The state behind the balancer's dashboard. */
const STATE_PATH = '/rollcall/state';

function printing(...paths: string[]): PolledProgram {
  const args = nodeArguments(stateProgram, ...paths);
  return { program: 'node', args, loop: ['/opt/rollcall/bin/node', ...args, 'loop'] };
}

/** Returns undefined if the balancer is not running or is too old to report its state. */
export async function readBalancerState(
  engine: Engine,
  { id }: FoundContainer,
): Promise<BalancerState | undefined> {
  const text = await pollProgram(engine, id, printing(STATE_PATH));
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), State), text);
  return parsed.success ? parsed.output : undefined;
}

/** The responses of these services' nodes. A balancer of an earlier release has no counts by URL, or none at all. */
export async function readNodeResponses(
  engine: Engine,
  { id }: FoundContainer,
  services: readonly string[],
): Promise<readonly NodeResponses[]> {
  const text = await pollProgram(engine, id, printing(`/responses/${services.join(',')}`, STATE_PATH));
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), Responses), text);
  return (parsed.success && parsed.output.responses) || [];
}
