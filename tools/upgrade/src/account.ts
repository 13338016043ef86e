import { isHarmed, markdownTable, type RequestRecord } from '@rollcall/churn';

/** The request outcomes for one phase of a run. */
export interface Account {
  readonly part: string;
  readonly sent: number;
  /** Requests that succeeded when the client retried them on another balancer. */
  readonly repeated: number;
  readonly lost: number;
  /** The distinct reasons for retries and losses. */
  readonly reasons: readonly string[];
  /** Whether no request was lost, and retries occurred only in a phase that replaces balancers. */
  readonly isKept: boolean;
}

/** @param balancersStay whether all balancers kept running, in which case a retry is a failure */
export function accountOf(
  part: string,
  records: Iterable<RequestRecord>,
  { balancersStay }: { readonly balancersStay: boolean },
): Account {
  const all = [...records];
  const harmed = all.filter(isHarmed);
  const lost = harmed.filter(({ outcome }) => outcome === 'lost').length;
  const reasons = harmed.map(({ kind, why, repeated }) => `${kind}: ${why ?? repeated}`);
  return {
    part,
    sent: all.length,
    repeated: harmed.length - lost,
    lost,
    reasons: [...new Set(reasons)],
    isKept: all.length > 0 && lost === 0 && (harmed.length === 0 || !balancersStay),
  };
}

export function accountsText(accounts: readonly Account[]): string {
  const table = markdownTable({
    columns: ['', 'requests', 'repeated', 'lost'],
    rows: accounts.map(({ part, sent, repeated, lost }) => [part, sent, repeated, lost]),
  });
  const reasons = accounts.flatMap((each) => each.reasons.map((reason) => `${each.part}: ${reason}`));
  return [table, ...reasons].join('\n');
}
