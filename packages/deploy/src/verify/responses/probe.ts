/** Sends requests to one node. They come from a balancer's container, as this command may run on another machine. */

import * as v from 'valibot';
import { requestProgram, type SentRequest } from '../../engine/balancer-programs.ts';
import type { Engine } from '../../engine/engine.ts';
import { nodeArguments } from '../../engine/exec-program.ts';
import { pollProgram } from '../../engine/poll-program.ts';
import { type Environment, type FoundContainer, isLive } from '../../model/container.ts';
import { readStatus } from '../../state/node-status.ts';
import { probeRequest } from './probe-plan.ts';

const TIMEOUT_MS = 5_000;
const BODY_MS = 500;
/** One process sends all requests of a usual deploy. */
const IDLE_MS = 20_000;
const REDIRECTS_MAX = 4;

const reply = v.pipe(
  v.string(),
  v.parseJson(),
  v.union([
    v.object({ status: v.number(), location: v.optional(v.string()) }),
    v.object({ error: v.string() }),
  ]),
);
const backendStatus = v.object({ port: v.number() });

/** Where and how the app of a node is reached. */
export interface ProbeTarget {
  readonly address: string;
  readonly port: number;
  /** The variables of its container. */
  readonly env: Environment;
  readonly timeoutMs?: number;
}

export interface ProbeResult {
  /** A 5xx status, or no complete response. */
  readonly isError: boolean;
  readonly status?: number;
  /** Such as `GET http://shop.example.com/login: 500`. */
  readonly text: string;
  /** The target of the last redirect, if there was one. It was only requested if `status` is not that of a redirect. */
  readonly location?: string;
}

/** Undefined for a node that does not run, or has no port. */
export async function probeTarget(engine: Engine, node: FoundContainer): Promise<ProbeTarget | undefined> {
  const status = isLive(node) ? await readStatus(engine, node) : undefined;
  const address = status?.members.find(({ name }) => name === status.node)?.address;
  const role = v.safeParse(backendStatus, status?.roleStatus);
  if (address === undefined || !role.success) return undefined;
  const creation = await engine.creation(node.id);
  return creation && { address, port: role.output.port, env: creation.env };
}

/**
 * Requests a URL, and follows redirects within its host: one to HTTPS or to a login page says nothing about the app.
 *
 * @returns undefined when the balancer's container could not send the request
 */
export async function probe(
  engine: Engine,
  balancer: Pick<FoundContainer, 'id'>,
  target: ProbeTarget,
  url: URL,
  redirects = 0,
): Promise<ProbeResult | undefined> {
  const response = await sendRequest(engine, balancer, target, url);
  if (!response) return undefined;
  if ('error' in response) return { isError: true, text: `GET ${url}: no response (${response.error})` };
  const { status, next } = response;
  if (next?.hostname === url.hostname && redirects < REDIRECTS_MAX) {
    const last = await probe(engine, balancer, target, next, redirects + 1);
    return last && { location: next.href, ...last };
  }
  return {
    isError: status >= 500,
    status,
    text: `GET ${url}: ${status}`,
    ...(next && { location: next.href }),
  };
}

/** Sends one request. `next` is the target of a redirect. @returns undefined as `probe` does */
export async function sendRequest(
  engine: Engine,
  balancer: Pick<FoundContainer, 'id'>,
  target: ProbeTarget,
  url: URL,
): Promise<{ error: string } | { status: number; next: URL | undefined } | undefined> {
  const input = JSON.stringify(requestFor(url, target));
  const text = await pollProgram(engine, balancer.id, {
    program: 'node',
    args: nodeArguments(requestProgram, input),
    loop: ['/opt/rollcall/bin/node', ...nodeArguments(requestProgram)],
    input,
    waitsMs: (target.timeoutMs ?? TIMEOUT_MS) + BODY_MS,
    idleMs: IDLE_MS,
  });
  const parsed = v.safeParse(reply, text);
  if (!parsed.success) return undefined;
  if ('error' in parsed.output) return parsed.output;
  const { status, location = '' } = parsed.output;
  const isRedirect = status >= 300 && status < 400 && location !== '' && URL.canParse(location, url.href);
  return { status, next: isRedirect ? new URL(location, url) : undefined };
}

function requestFor(url: URL, { address, port, env, timeoutMs = TIMEOUT_MS }: ProbeTarget): SentRequest {
  const { host, path } = probeRequest(url, env);
  const isHttps = url.protocol === 'https:';
  const headers = {
    host,
    accept: '*/*',
    'user-agent': 'rollcall-probe',
    'x-forwarded-for': '127.0.0.1',
    'x-forwarded-host': url.host,
    'x-forwarded-port': url.port || (isHttps ? '443' : '80'),
    'x-forwarded-proto': isHttps ? 'https' : 'http',
  };
  const protocol = env['ROLLCALL_APP_PROTOCOL']?.trim().toLowerCase();
  return { protocol, address, port, path, headers, timeoutMs, bodyMs: BODY_MS };
}
