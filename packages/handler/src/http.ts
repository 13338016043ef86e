import * as v from 'valibot';

/**
 * Node's `http` module. An `import` would cost 6 MB, because it evaluates every export and one of them loads
 * Node's `fetch` client.
 */
export const http = process.getBuiltinModule('node:http');

interface JsonRequest {
  readonly host: string;
  readonly port: number;
  readonly path: string;
  readonly timeoutMs: number;
  /** In characters. */
  readonly maxLength: number;
}

/** Requests JSON from another node. Resolves to undefined unless it gets a valid response in time. */
export function getJson<Value>(
  { timeoutMs, maxLength, ...target }: JsonRequest,
  schema: v.GenericSchema<unknown, Value>,
): Promise<Value | undefined> {
  return new Promise((resolve) => {
    const outgoing = http.get(
      { ...target, agent: false, signal: AbortSignal.timeout(timeoutMs) },
      (incoming) => {
        let text = '';
        incoming.setEncoding('utf8').on('data', (chunk: string) => {
          text += chunk;
          if (text.length > maxLength) incoming.destroy();
        });
        incoming.on('error', () => undefined).on('close', () => resolve(undefined));
        incoming.on('end', () => {
          const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), schema), text);
          resolve(parsed.success ? parsed.output : undefined);
        });
      },
    );
    outgoing.on('error', () => resolve(undefined));
  });
}
