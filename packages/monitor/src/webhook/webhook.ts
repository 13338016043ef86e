/** Sends requests to URLs that are secrets. A failure never quotes an error or a response, which may repeat the URL. */
import { request as httpRequest, type IncomingMessage, STATUS_CODES } from 'node:http';
import { request as httpsRequest, type RequestOptions } from 'node:https';
import { unescape as percentDecode } from 'node:querystring';
import { rootCertificates } from 'node:tls';
import { type Payload, payloadOf, type WebhookFormat } from './formats.ts';
import type { Message } from './message.ts';

export { formatOf, WEBHOOK_FORMATS, type WebhookFormat } from './formats.ts';

const TIMEOUT_MS = 10_000;
const MAX_REDIRECTS = 3;
const MAX_RETRY_AFTER_MS = 3_600_000;
/** The other redirects turn a POST into a GET, and often lead to a login page that responds with 200. */
const REPEATING_REDIRECTS = [307, 308];
const TEMPORARY_CLIENT_ERRORS = [408, 425, 429];
const UNKNOWN_ISSUER = /SELF_SIGNED_CERT|UNABLE_TO_GET_ISSUER_CERT|UNABLE_TO_VERIFY_LEAF_SIGNATURE/;

interface Receiver {
  readonly url: string;
  /** PEM certificates to trust in addition to the public CAs. */
  readonly ca?: string | undefined;
}

export interface Webhook extends Receiver {
  readonly format: WebhookFormat;
}

/** A reason is a clause, such as "it responded with 404 Not Found". Only a temporary failure is worth a retry. */
export type Delivery =
  | { readonly outcome: 'delivered' }
  | { readonly outcome: 'temporary'; readonly reason: string; readonly retryAfterMs?: number }
  | { readonly outcome: 'permanent'; readonly reason: string };

/** Makes one attempt, and never rejects. */
export function post(webhook: Webhook, message: Message, signal?: AbortSignal): Promise<Delivery> {
  return deliver(webhook, payloadOf(webhook.format, message), signal);
}

/** Requests a heartbeat URL with GET, like `post`. */
export function ping(receiver: Receiver, signal?: AbortSignal): Promise<Delivery> {
  return deliver(receiver, undefined, signal);
}

async function deliver(
  { url: address, ca }: Receiver,
  payload?: Payload,
  outer?: AbortSignal,
): Promise<Delivery> {
  const timeout = new AbortController();
  const timer = setTimeout(() => timeout.abort(), TIMEOUT_MS);
  const signal = outer ? AbortSignal.any([outer, timeout.signal]) : timeout.signal;
  try {
    let url = withQuery(new URL(address), payload?.query);
    const headers = { 'user-agent': 'Rollcall', ...authorization(url), ...payload?.headers };
    const options = { headers, signal, ...(ca && { ca: [...rootCertificates, ca] }) };
    for (let redirects = 0; ; redirects += 1) {
      const response = await send(url, payload?.body, options);
      const next = redirects < MAX_REDIRECTS && redirectTarget(url, response);
      if (!next) return outcomeOf(response);
      url = next;
    }
  } catch (error) {
    const reason = timeout.signal.aborted
      ? `it did not respond within ${TIMEOUT_MS / 1000} s`
      : connectionFailure(error as NodeJS.ErrnoException);
    return { outcome: 'temporary', reason };
  } finally {
    clearTimeout(timer);
  }
}

function connectionFailure({ code = 'unknown error' }: NodeJS.ErrnoException): string {
  return UNKNOWN_ISSUER.test(code)
    ? `its certificate is not trusted (${code}); for a private CA, set x-rollcall.notify.ca to the root certificate`
    : `the connection failed (${code})`;
}

/** The existing parameters keep their encoding, because they may be signed. */
function withQuery(url: URL, query: Payload['query'] = {}): URL {
  const added = new URLSearchParams(Object.entries(query).filter(([name]) => !url.searchParams.has(name)));
  url.search = [url.search, String(added)].filter(Boolean).join('&');
  return url;
}

/** Node's own decoding rejects a password with a bare percent sign. */
function authorization({ username, password }: URL): { authorization?: string } {
  if (!username && !password) return {};
  return {
    authorization: `Basic ${Buffer.from(percentDecode(`${username}:${password}`)).toString('base64')}`,
  };
}

/** Resolves with the response's head, and discards its body. */
function send(url: URL, body: string | undefined, common: RequestOptions): Promise<IncomingMessage> {
  const request = url.protocol === 'https:' ? httpsRequest : httpRequest;
  const options = { method: body === undefined ? 'GET' : 'POST', ...common, agent: false };
  return new Promise((resolve, reject) => {
    request(`${url.origin}${url.pathname}${url.search}`, options, (response) => resolve(response.destroy()))
      .on('error', reject)
      .on('close', () => reject(new Error('no response')))
      .end(body);
  });
}

/** Credentials follow a redirect, so it must stay at the origin, or lead to HTTPS on the same host. */
function redirectTarget(
  from: URL,
  { statusCode = 0, headers: { location } }: IncomingMessage,
): URL | undefined {
  if (!REPEATING_REDIRECTS.includes(statusCode) || !location) return undefined;
  const to = new URL(location, from);
  return [from.origin, `https://${from.hostname}`].includes(to.origin) ? to : undefined;
}

function outcomeOf({ statusCode: status = 0, headers }: IncomingMessage): Delivery {
  if (status >= 200 && status < 300) return { outcome: 'delivered' };
  const reason = `it responded with ${status} ${STATUS_CODES[status] ?? ''}`.trim();
  if (status < 400) return { outcome: 'permanent', reason: `${reason}; use the URL that it redirects to` };
  if (status < 500 && !TEMPORARY_CLIENT_ERRORS.includes(status)) return { outcome: 'permanent', reason };
  // RFC 9110, section 10.2.3: a number of seconds, or a date.
  const { 'retry-after': after = '' } = headers;
  const ms = Number.isNaN(Number(after)) ? Date.parse(after) - Date.now() : Number(after) * 1000;
  return { outcome: 'temporary', reason, ...(ms > 0 && { retryAfterMs: Math.min(ms, MAX_RETRY_AFTER_MS) }) };
}
