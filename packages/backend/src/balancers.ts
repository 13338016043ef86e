import type { NodeIdentity } from '@rollcall/handler';
import {
  agentName,
  drainQuery,
  idleQuery,
  isLiveBalancer,
  type Queries,
  type Query,
  type View,
} from '@rollcall/membership';
import type { AskBalancers } from './drain.ts';
import type { Answer } from './drain-progress.ts';

/** A query carries the names of its targets and is limited to 1,024 bytes. A name has up to 63. */
const NAMES_PER_QUERY = 8;

/**
 * Returns the live balancers. A view without other members is ignored, because a restarted Serf agent
 * initially knows no peers although the balancers still send requests to this node.
 *
 * @param known the previous result; undefined until the balancers are known
 */
export function liveBalancers(
  known: readonly string[] | undefined,
  { members }: View,
  self: string,
): readonly string[] | undefined {
  if (members.every(({ name }) => name === self)) return known;
  return members.filter(isLiveBalancer).map(({ name }) => name);
}

/** Returns a function that sends the `drain` and `idle` Serf queries to balancers. */
export function askBalancers(queries: Queries, { name, boot }: NodeIdentity): AskBalancers {
  return async (question, nodes, { timeoutMs, signal, onAnswer, onRejection }) => {
    const query: Query<{ node: string; boot: string }, Answer> =
      question === 'drain' ? drainQuery : idleQuery;
    // Balancers of an earlier Rollcall know the node by its agent's name.
    const node = { node: agentName(name, boot), boot };
    const asking = chunksOf(nodes).map(async (chunk) => {
      const until = forEachNew(onAnswer);
      const { answers, refused } = await queries.ask(query, node, { nodes: chunk, timeoutMs, signal, until });
      until(answers);
      for (const [balancer, reason] of refused) onRejection(balancer, reason);
    });
    await Promise.all(asking);
  };
}

/** Calls `onAnswer` once for each answer, as soon as it arrives. */
function forEachNew(
  onAnswer: (node: string, answer: Answer) => void,
): (answers: ReadonlyMap<string, Answer>) => false {
  const seen = new Set<string>();
  return (answers) => {
    for (const [node, answer] of answers) {
      if (!seen.has(node)) onAnswer(node, answer);
      seen.add(node);
    }
    return false;
  };
}

function chunksOf(nodes: readonly string[]): string[][] {
  const chunks: string[][] = [];
  for (let at = 0; at < nodes.length; at += NAMES_PER_QUERY)
    chunks.push(nodes.slice(at, at + NAMES_PER_QUERY));
  return chunks;
}
