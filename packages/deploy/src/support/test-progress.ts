import type { Progress } from './progress.ts';

/** Records progress reports for unit tests. */
export function recordedProgress(): Progress & { readonly lines: readonly string[] } {
  const lines: string[] = [];
  return {
    lines,
    done: (node, what) => lines.push(`${node} ${what}`),
    note: (what) => lines.push(what),
    print: (text) => lines.push(text),
    warn: (message) => lines.push(`Warning: ${String(message)}`),
    waiting: (what, live = what) => lines.push(`waiting for ${live}`),
    end: () => undefined,
  };
}
