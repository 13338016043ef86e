/** The programs with which a command looks into a cluster from a balancer's container. Each is a `NodeProgram`. */

import type { System } from './exec-program.ts';

/** Exits with 0 if any of the ports accepts a connection. */
export function connectProgram({ load, process }: System, host: string, ...ports: string[]): void {
  process.exitCode = 1;
  setTimeout(() => process.exit(), 2000).unref();
  for (const port of ports)
    load('node:net')
      .connect(Number(port), host, () => process.exit(0))
      .on('error', () => {});
}

/**
 * Prints the handler's JSON at the first of the paths that has any, or an empty line. If the last argument is `loop`, it
 * is the loop of a `PolledProgram`.
 */
export async function stateProgram({ load, process }: System, ...args: string[]): Promise<void> {
  const socketPath = '/run/rollcall/balancer.sock';
  const get = (path: string) =>
    new Promise<NodeJS.ReadableStream>((resolve, reject) =>
      load('node:http').get({ socketPath, path, agent: false }, resolve).on('error', reject),
    )
      .then(load('node:stream/consumers').json)
      .then(JSON.stringify, () => '');
  const print = async (prefix: string) => {
    let text = '';
    for (const path of args.filter((each) => each !== 'loop')) text ||= await get(path);
    process.stdout.write(`${prefix}${text}\n`);
  };
  if (args.at(-1) !== 'loop') return await print('');
  // The timer stops the loop when a connection breaks without closing.
  const idle = setTimeout(() => process.exit(), 60_000).unref();
  for await (const _ of load('node:readline')
    .createInterface(process.stdin)
    .on('close', () => process.exit())) {
    idle.refresh();
    await print('=');
  }
}

export interface SentRequest {
  readonly protocol: string | undefined;
  readonly address: string;
  readonly port: number;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  /** A body that takes longer is a stream or a download, and counts as complete. */
  readonly bodyMs: number;
}

/**
 * Takes a `SentRequest`, and prints the status and the location, or the error. Both are JSON. Without an argument, it is
 * the loop of a `PolledProgram`, whose requests run concurrently.
 */
export async function requestProgram({ load, process }: System, json?: string): Promise<void> {
  const send = (text: string) =>
    new Promise<string>((resolve) => {
      const { protocol, address, port, path, headers, timeoutMs, bodyMs }: SentRequest = JSON.parse(text);
      let connection: { destroy(): void };
      const done = (result: object) => {
        resolve(JSON.stringify(result));
        connection?.destroy();
      };
      const fail = (error: NodeJS.ErrnoException) => done({ error: error.code ?? error.message });
      const timeout = setTimeout(() => done({ error: 'timeout' }), timeoutMs);
      if (protocol === 'h2c') {
        const { host, ...others } = headers;
        const session = load('node:http2').connect(
          `http://${address.includes(':') ? `[${address}]` : address}:${port}`,
        );
        connection = session.on('error', fail);
        session
          .request({ ...others, ':path': path, ':authority': host })
          .on('error', fail)
          .on('response', (response) => done({ status: response[':status'], location: response.location }));
        return;
      }
      const options = { host: address, port, path, headers, rejectUnauthorized: false, agent: false };
      connection = (protocol === 'https' ? load('node:https') : load('node:http'))
        .get(options)
        .on('error', fail)
        .on('response', (response) => {
          const report = () => done({ status: response.statusCode, location: response.headers.location });
          clearTimeout(timeout);
          setTimeout(report, bodyMs);
          response
            .on('end', report)
            .on('error', () => done({ error: 'truncated' }))
            .resume();
        });
    }).catch(() => '');
  if (json) return void process.stdout.write(await send(json), () => process.exit());
  const idle = setTimeout(() => process.exit(), 60_000);
  let printing: Promise<unknown> = Promise.resolve();
  load('node:readline')
    .createInterface(process.stdin)
    .on('close', () => process.exit())
    .on('line', (line) => {
      idle.refresh();
      printing = Promise.all([send(line), printing]).then(([text]) => process.stdout.write(`=${text}\n`));
    });
}
