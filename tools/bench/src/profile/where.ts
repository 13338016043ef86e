import type { Frame } from './cpu-profile.ts';

/** A synthetic frame for the time before V8 starts profiling. */
export const BEFORE: Frame = { functionName: '(before)', url: '', lineNumber: 0 };

/** Display names for V8's pseudo-frames and for `BEFORE`. */
const NO_FUNCTION = new Map([
  [BEFORE.functionName, 'node: before it can be profiled'],
  ['(garbage collector)', 'garbage collector'],
  ['(program)', 'V8 and native code'],
  ['(root)', 'V8 and native code'],
  ['(idle)', 'waiting'],
]);

export const isWaiting = ([innermost]: readonly Frame[]): boolean => innermost?.functionName === '(idle)';

/**
 * Attributes a stack to its innermost frame in Rollcall's code or in Node's module loader. Time in Node's
 * APIs therefore counts toward the caller. Resolving, reading and compiling a module count toward the loader,
 * and its top-level code toward the module.
 */
export function whereOf(frames: readonly Frame[]): string {
  const noFunction = NO_FUNCTION.get(frames[0]?.functionName ?? '');
  if (noFunction !== undefined) return noFunction;
  const outermost = frames.findLast(({ url }) => url !== '')?.url ?? '';
  if (/^node:internal\/(bootstrap|per_context)\//.test(outermost)) return 'node: starting itself';
  const owner = frames.map(({ url }) => ownerOf(url)).find((each) => each !== undefined);
  return owner ?? (outermost.startsWith('node:internal/main/') ? 'node: starting itself' : 'node: other');
}

/** Returns the name and location of the innermost function; undefined for a pseudo-frame. */
export function functionOf([frame, ...callers]: readonly Frame[]): string | undefined {
  if (!frame || NO_FUNCTION.has(frame.functionName)) return undefined;
  return `${frame.functionName || nameless(frame, callers)} (${placeOf(frame.url)})`;
}

/** Names an anonymous function after its caller, because a line number in a bundle is of little use. */
function nameless({ url, lineNumber }: Frame, callers: readonly Frame[]): string {
  if (lineNumber === 0) return 'top level';
  const owner = callers.find((caller) => caller.url === url && caller.functionName !== '');
  return owner ? `callback in ${owner.functionName}` : `line ${lineNumber + 1}`;
}

function placeOf(url: string): string {
  if (url === '') return 'V8';
  return url.startsWith('node:') ? url : (ownerOf(url) ?? url);
}

function ownerOf(url: string): string | undefined {
  if (url.startsWith('node:internal/modules/')) return 'node: loading our modules';
  if (url === 'node:internal/bootstrap/realm') return 'node: loading those of its modules that ours import';
  const [, name] = /\/opt\/rollcall\/node_modules\/(@rollcall\/[^/]+)\//.exec(url) ?? [];
  if (name !== undefined) return name;
  if (url.includes('/opt/rollcall/role/')) return 'the role';
  return url.includes('/bench/') ? 'the benchmark' : undefined;
}
