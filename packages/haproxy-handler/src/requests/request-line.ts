import * as v from 'valibot';

/*
 * HAProxy writes a line for each request. The handler gets all of them; the log has those of requests that went wrong, or
 * all where the access log is on.
 */

/** Short, as every request pays for it. A compressed response takes a second hop, and its server reads `loop:NODE`. */
export const REQUEST_LOG_FORMAT =
  '%ci %HM %HP: %ST from %[var(txn.backend)]/%s%{-M}[var(txn.via)] after %Ta ms, %B bytes, %tsc';

const SHORT =
  /^(?<client>\S+) (?<method>\S+) (?<path>.*): (?<status>-?\d+) from (?<service>\S*)\/(?<node>\S+) after (?<ms>-?\d+) ms, (?<bytes>\d+) bytes, \S+$/s;

/** JSON for tools, with quotes as a string of haproxy.cfg has them. */
export const ACCESS_LOG_FORMAT = [
  '%{+json}o%(time)[accept_date(ms),ms_utime(\\"%Y-%m-%dT%H:%M:%S.%3NZ\\")]',
  '%(client)ci %(service)[var(txn.backend)] %(node)[var(txn.node)]',
  '%(method)HM %(host)[var(txn.host)] %(path)HP %(query)[var(txn.query)] %(protocol)HV %(status:sint)ST %(bytes:sint)B',
  '%(ms:sint)Ta %(wait_ms:sint)Tw %(connect_ms:sint)Tc %(response_ms:sint)Tr %(end)tsc',
  '%(request_id)[var(txn.id)] %(user_agent)[var(txn.agent)]',
].join(' ');

const number = v.pipe(v.union([v.number(), v.string()]), v.transform(Number), v.integer());
const Fields = v.object({
  client: v.string(),
  service: v.nullish(v.string(), ''),
  node: v.nullish(v.string(), ''),
  method: v.string(),
  path: v.nullish(v.string(), ''),
  status: number,
  bytes: number,
  ms: number,
});

/** A request that has ended. */
export interface EndedRequest {
  readonly client: string;
  /** HAProxy's backend, as `backendFor` names it; empty where no service took it. */
  readonly backend: string;
  /** Empty where no node answered. */
  readonly node: string;
  readonly method: string;
  readonly path: string;
  /** -1 where the client had gone before there was an answer. */
  readonly status: number;
  readonly bytes: number;
  readonly ms: number;
}

/** Reads a line in either form; undefined for one that was cut off. */
export function parseRequestLine(line: string): EndedRequest | undefined {
  const fields = line.startsWith('{') ? parseJson(line) : SHORT.exec(line)?.groups;
  const parsed = v.safeParse(Fields, fields);
  if (!parsed.success) return undefined;
  const { service: backend, node, ...rest } = parsed.output;
  // HAProxy's own words begin so: `<NOSRV>`.
  return { ...rest, backend, node: /^(<|loop$)/.test(node) ? '' : node.replace(/^loop:/, '') };
}

function parseJson(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    return undefined;
  }
}
