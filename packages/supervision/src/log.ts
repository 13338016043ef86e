import { SCRIPT } from './execline.ts';
import type { Service } from './service.ts';

/** Longer lines are split, so that output without newlines cannot exhaust memory. */
const LONGEST_LINE_BYTES = 65_536;

/** How long a stopping logger waits for the rest of a partial line. */
const LAST_LINE_MS = 100;

/** The named pipe in a service directory that receives the service's output when logs are collected. */
export const LINES = 'lines';

/** The stream that receives all of a service's output. `both` keeps stdout and stderr separate. */
export type Output = 'stdout' | 'stderr' | 'both';

/** The stream for services other than the user's app. If there is an app, stdout is reserved for it. */
export function outputBeside(services: readonly Service[]): 'stdout' | 'stderr' {
  return services.some(({ log }) => log === 'app') ? 'stderr' : 'stdout';
}

/**
 * The logger script, which prefixes lines with the service name: https://skarnet.org/software/s6/s6-log.html
 *
 * With -b, each line is written before the next is read, so a slow reader blocks the service instead of
 * exhausting memory.
 *
 * The named pipe is opened read-write, so the logger neither waits for the collector to open it nor exits
 * when the collector dies.
 */
export function logScript({ name, log }: Service, output: 'stdout' | 'stderr'): string {
  const named = `p${name}: 1`;
  // For `mixed`, lines that start with a brace fall through to the last action, which adds no prefix.
  const lines = log === 'json' || log === 'app' ? '1' : log === 'mixed' ? `-^[{] ${named} f p 1` : named;
  const logger = `s6-log -b -l ${LONGEST_LINE_BYTES} -t ${LAST_LINE_MS} -- ${lines}`;
  return `${SCRIPT}
ifelse { eltest -p ../${LINES} }
{
  redirfd -u 1 ../${LINES} ${logger}
}
${output === 'stderr' ? 'fdmove -c 1 2 ' : ''}${logger}
`;
}
