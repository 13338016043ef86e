import { Agent as HttpAgent, request as httpRequest } from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { createSecureContext } from 'node:tls';
import { PAUSE_MS } from './cluster-under-test.ts';

export interface Sender {
  readonly url: string;
  readonly host: string;
  /** The CA that the certificate must have. */
  readonly ca?: string;
  readonly keepAlive?: boolean;
}

/**
 * Sends POST requests during an action, and never repeats one.
 *
 * @returns the distinct outcomes of each sender: a status, or an error's message
 */
export async function postsDuring(
  senders: readonly Sender[],
  act: () => Promise<unknown>,
): Promise<string[][]> {
  let isOver = false;
  const sending = senders.map(async (sender) => {
    const { url, host, ca, keepAlive = false } = sender;
    const agent = url.startsWith('https')
      ? new HttpsAgent({ keepAlive, secureContext: createSecureContext({ ca }), servername: host })
      : new HttpAgent({ keepAlive });
    const outcomes = new Set<string>();
    while (!isOver) {
      outcomes.add(await post(sender, agent));
      await sleep(PAUSE_MS);
    }
    agent.destroy();
    return [...outcomes];
  });
  await act().finally(() => {
    isOver = true;
  });
  return await Promise.all(sending);
}

function post({ url, host }: Sender, agent: HttpAgent): Promise<string> {
  const send = url.startsWith('https') ? httpsRequest : httpRequest;
  return new Promise((resolve) => {
    const fail = (error: Error) => resolve(error.message);
    const options = { method: 'POST', headers: { host }, agent, signal: AbortSignal.timeout(120_000) };
    send(`${url}/echo`, options, (response) => {
      response.on('error', fail).on('end', () => resolve(String(response.statusCode)));
      response.resume();
    })
      .on('error', fail)
      .end('order');
  });
}
