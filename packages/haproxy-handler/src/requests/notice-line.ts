const NOTICE = /^(delayed|unfinished|abandoned|abandoned-late|404) ([^\s<]\S*) (\S+) (\S+)$/;

/** An event that a request's own log line reports too late, or not at all. */
export interface RequestNotice {
  /**
   * - `delayed`, `unfinished`: the node has not begun to respond after 2 s, and after 15 s (delays.lua).
   * - `abandoned`, `abandoned-late`: the client has left between those two times, or after both.
   * - `404`: the node responded with 404, and the request is retried at another release.
   */
  readonly event: 'delayed' | 'unfinished' | 'abandoned' | 'abandoned-late' | '404';
  readonly node: string;
  readonly method: string;
  readonly path: string;
}

/** Parses a line such as `delayed s1 GET /cart`. Returns undefined for any other line. */
export function parseNoticeLine(line: string): RequestNotice | undefined {
  const [, event, node = '', method = '', path = ''] = NOTICE.exec(line) ?? [];
  return event === undefined ? undefined : { event: event as RequestNotice['event'], node, method, path };
}
