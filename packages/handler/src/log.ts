import type { Logger, pino as Pino } from 'pino';
// @ts-expect-error: its types are those of pino itself.
import browserPino from 'pino/browser.js';

/** The browser build omits pino's threads and streams, which would cost 1 MB per node. */
const pino = browserPino as typeof Pino;

/** Logs JSON to stdout, a line each, as pino does by default. */
export function createLog(node: string, level: string): Logger {
  return pino({
    level,
    browser: {
      write: (fields) => {
        const { level: value, time, err, msg, ...others } = fields as Fields;
        const line = {
          level: pino.levels.labels[value],
          time: new Date(time).toISOString(),
          service: 'handler',
          node,
          ...(err !== undefined && { err: err instanceof Error ? errorFields(err) : err }),
          ...others,
          msg,
        };
        process.stdout.write(`${JSON.stringify(line)}\n`);
      },
    },
  });
}

interface Fields {
  readonly level: number;
  readonly time: number;
  readonly msg?: string;
  readonly err?: unknown;
}

function errorFields(error: Error): object {
  const { name: _, message, stack = '', cause, ...more } = error as Error & Record<string, unknown>;
  const isCaused = cause instanceof Error;
  return {
    type: error.constructor.name,
    message: isCaused ? `${message}: ${cause.message}` : message,
    stack: isCaused ? `${stack}\ncaused by: ${cause.stack}` : stack,
    ...more,
  };
}
