/** `drain` stops a balancer from sending new requests. `idle` then waits for the requests in flight. */
export type Question = 'drain' | 'idle';

export interface BalancerProgress {
  readonly node: string;
  /** The balancer has stopped sending new requests to this node. */
  readonly applied: boolean;
  /** The balancer has no requests in flight to this node. */
  readonly idle: boolean;
  /** The number of requests in flight, as of the balancer's last answer. */
  readonly inFlight?: number;
  /** The pending query. */
  readonly asked?: Question;
}

/** One entry for each balancer that the drain waits for. */
export type Progress = readonly BalancerProgress[];

/** Updates the balancers to wait for: drops those that have left, and adds new ones without progress. */
export function waitFor(progress: Progress, balancers: readonly string[]): Progress {
  return balancers.map(
    (node) => progress.find((each) => each.node === node) ?? { node, applied: false, idle: false },
  );
}

/** Groups the balancers by the query to send next, and skips those that are idle or have one pending. */
export function dueQuestions(progress: Progress): Readonly<Record<Question, readonly string[]>> {
  const due = progress.filter(({ idle, asked }) => !idle && asked === undefined);
  return {
    drain: due.filter(({ applied }) => !applied).map(({ node }) => node),
    idle: due.filter(({ applied }) => applied).map(({ node }) => node),
  };
}

export function asked(progress: Progress, question: Question, nodes: readonly string[]): Progress {
  return progress.map((each) => (nodes.includes(each.node) ? { ...each, asked: question } : each));
}

/** The answer to either query. */
export type Answer =
  | { readonly applied: boolean; readonly inFlight: number; readonly idle?: true }
  | { readonly idle: boolean; readonly inFlight: number };

/** After a negative answer, the balancer is not queried again until the pending query has finished. */
export function answered(progress: Progress, node: string, answer: Answer): Progress {
  const isYes = 'applied' in answer ? answer.applied : answer.idle;
  return progress.map((each) => {
    if (each.node !== node) return each;
    const next = { ...each, ...answer };
    return isYes ? notAsked(next) : next;
  });
}

/** Marks the balancers that have not confirmed, so that they are queried again. */
export function questionEnded(progress: Progress, question: Question, nodes: readonly string[]): Progress {
  return progress.map((each) =>
    nodes.includes(each.node) && each.asked === question ? notAsked(each) : each,
  );
}

export function isDrained(progress: Progress): boolean {
  return progress.every(({ idle }) => idle);
}

/** The balancers whose requests would be aborted if the app exited now. Without an answer, the count is unknown. */
export function requestsInFlight(progress: Progress): { node: string; inFlight: number | 'unknown' }[] {
  return progress
    .filter(({ idle }) => !idle)
    .map(({ node, inFlight }) => ({ node, inFlight: inFlight ?? 'unknown' }));
}

function notAsked({ asked: _, ...rest }: BalancerProgress): BalancerProgress {
  return rest;
}
