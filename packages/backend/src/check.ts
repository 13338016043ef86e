import { connect } from 'node:net';
import { http, isMachineBusy } from '@rollcall/handler';
import { type Check, endAfter } from '@rollcall/membership';
import type { BackendConfig, StatusRange } from './variables.ts';

export type CheckResult = { readonly passed: true } | FailedCheck;

export const PASSED: CheckResult = { passed: true };

export interface FailedCheck {
  readonly passed: false;
  /** Why, for a log line. */
  readonly problem: string;
  /** Nothing listens on the port. That is certain, unlike a single slow or wrong answer. */
  readonly refused: boolean;
}

/**
 * An additional check that only the node makes. Never rejects.
 *
 * @param app `isReady` is false while the app starts or restarts, when earlier results no longer apply
 */
export type Probe = (signal: AbortSignal, app?: { readonly isReady: boolean }) => Promise<CheckResult>;

const LOCALHOST = '127.0.0.1';
const USUAL_STATUS: StatusRange = { least: 200, most: 399 };

/** An app that takes longer is not ready ... */
const LIMIT_MS = 2_000;
/**
 * ... unless the machine is busy: then all apps are slow, and taking them out of rotation and back is work for every
 * node.
 */
const LIMIT_WHEN_BUSY_MS = 5_000;

/** How the node checks its app. Without details it is a GET that is answered with 2xx or 3xx. */
export type AppCheck = Check & {
  readonly method?: string;
  readonly host?: string | undefined;
  readonly status?: StatusRange;
  readonly protocol?: BackendConfig['protocol'];
};

export function appCheck({
  check,
  checkMethod: method,
  checkHost: host,
  checkStatus: status,
  protocol,
}: BackendConfig): AppCheck {
  return { ...check, method, host, status, protocol };
}

export interface CheckedApp {
  readonly check: AppCheck;
  readonly port: number;
  /** The node's address for the balancers; undefined where it has none. */
  readonly address: string | undefined;
  /** Its last checks passed. */
  readonly isReady: boolean;
}

/**
 * Checks the app on this node. It is checked at localhost, as many apps answer checks only there; one that does not
 * listen there is checked at the node's address. To become ready, an app must also accept connections at that address,
 * where the balancers reach it.
 */
export async function checkNode(
  { check, port, address, isReady }: CheckedApp,
  signal: AbortSignal,
): Promise<CheckResult> {
  const inside = await checkApp(check, port, signal);
  if (address === undefined || (inside.passed && isReady)) return inside;
  if (!inside.passed) {
    const outside = inside.refused ? await checkApp(check, port, signal, address) : inside;
    return outside.passed || !outside.refused ? outside : inside;
  }
  const outside = await checkApp({ by: 'tcp' }, port, signal, address);
  if (outside.passed || !outside.refused) return outside;
  const problem = `the app listens on localhost only, where balancers cannot reach it: make it listen on 0.0.0.0, port ${port}`;
  return { passed: false, problem, refused: true };
}

/**
 * Checks the app once, over a new connection: on an old one it may answer although it accepts no new ones. An HTTP
 * check passes with its status, a TCP check with the connection. Never rejects.
 *
 * @param signal ends the check, which fails then
 * @param host the address at which the app is checked
 */
export function checkApp(
  check: AppCheck,
  port: number,
  signal: AbortSignal,
  host = LOCALHOST,
): Promise<CheckResult> {
  const at = { host, port };
  if (check.by === 'tcp') return checkTcp(at, signal);
  return checkHttp(check, at, signal);
}

interface Endpoint {
  readonly host: string;
  readonly port: number;
}

type HttpCheck = AppCheck & { readonly by: 'http' };

interface CheckResponse {
  readonly status: number;
  readonly location: string | undefined;
}

/** What a balancer adds to a request that arrived over HTTPS. */
const FORWARDED_HTTPS = {
  'x-forwarded-for': LOCALHOST,
  'x-forwarded-proto': 'https',
  'x-forwarded-port': '443',
};

/**
 * A redirect to HTTPS comes from middleware and proves nothing about the app, so the request is repeated with the forwarded
 * headers. The first request has none, as many apps allow their health path only for requests that did not pass a proxy.
 */
async function checkHttp(check: HttpCheck, at: Endpoint, signal: AbortSignal): Promise<CheckResult> {
  const { path, method = 'GET', status: wanted = USUAL_STATUS } = check;
  const send = check.protocol === 'h2c' ? requestHttp2 : requestHttp1;
  const isWanted = ({ status }: CheckResponse) => status >= wanted.least && status <= wanted.most;
  const rejected = ({ status }: CheckResponse, where = ''): FailedCheck => ({
    passed: false,
    problem: `${method} ${path} responded with ${status}${where}`,
    refused: false,
  });

  const direct = await send(check, at, {}, signal);
  if ('problem' in direct) return direct;
  if (!isRedirectToHttps(direct)) return isWanted(direct) ? PASSED : rejected(direct);
  const forwarded = await send(check, at, FORWARDED_HTTPS, signal);
  if ('problem' in forwarded) return forwarded;
  // Where the redirect is an accepted status, only a server error overrules it: a healthy API may have a 401 or 404 at `/`.
  const hasPassed = isWanted(forwarded) || (isWanted(direct) && forwarded.status < 500);
  return hasPassed ? PASSED : rejected(forwarded, ' after its redirect to HTTPS');
}

function isRedirectToHttps({ status, location = '' }: CheckResponse): boolean {
  return status >= 300 && status <= 399 && /^https:/i.test(location);
}

function requestHttp1(
  check: HttpCheck,
  { host, port }: Endpoint,
  forwarded: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<CheckResponse | FailedCheck> {
  const { path, method = 'GET', protocol } = check;
  return new Promise((resolve) => {
    const headers = { host: hostFor(check, port), 'user-agent': 'rollcall-check', ...forwarded };
    const options = { host, port, path, method, headers, agent: false, signal };
    // The balancers do not know the app's certificate either. Few apps need this module, or that for HTTP/2.
    const outgoing =
      protocol === 'https'
        ? process.getBuiltinModule('node:https').request({ ...options, rejectUnauthorized: false })
        : http.request(options);
    const limit = limitOf(outgoing);
    outgoing.on('close', () => clearTimeout(limit));
    outgoing.on('error', (error) => resolve(failed(`${method} ${path}`, error)));
    outgoing.on('response', (incoming) => {
      resolve({ status: incoming.statusCode ?? 0, location: incoming.headers.location });
      // Reads the rest of the answer, whose errors do not matter.
      incoming.on('error', () => undefined).resume();
    });
    outgoing.end();
  });
}

function requestHttp2(
  check: HttpCheck,
  { host, port }: Endpoint,
  forwarded: Readonly<Record<string, string>>,
  signal: AbortSignal,
): Promise<CheckResponse | FailedCheck> {
  const { path, method = 'GET' } = check;
  return new Promise((resolve) => {
    const authority = host.includes(':') ? `[${host}]` : host;
    const session = process.getBuiltinModule('node:http2').connect(`http://${authority}:${port}`);
    const limit = limitOf(session);
    const end = () => session.destroy(new Error('the check was aborted'));
    if (signal.aborted) end();
    signal.addEventListener('abort', end);
    session.on('error', (error) => resolve(failed(`${method} ${path}`, error)));
    session.on('close', () => {
      clearTimeout(limit);
      signal.removeEventListener('abort', end);
      resolve({ passed: false, problem: `${method} ${path}: the app closed the connection`, refused: false });
    });
    const stream = session.request({
      ':method': method,
      ':path': path,
      ':authority': hostFor(check, port),
      ...forwarded,
    });
    stream
      .on('error', () => undefined)
      .on('response', (headers) => {
        resolve({ status: headers[':status'] ?? 0, location: headers.location });
        session.destroy();
      });
    stream.end();
  });
}

/** Apps may refuse hosts other than localhost. */
function hostFor({ host }: HttpCheck, port: number): string {
  return host ?? `${LOCALHOST}:${port}`;
}

function checkTcp({ host, port }: Endpoint, signal: AbortSignal): Promise<CheckResult> {
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    const limit = limitOf(socket);
    // Node's own option `signal` would leave a listener for each socket.
    const end = () => socket.destroy(new Error('the check was aborted'));
    if (signal.aborted) end();
    signal.addEventListener('abort', end);
    socket.on('close', () => {
      clearTimeout(limit);
      signal.removeEventListener('abort', end);
    });
    socket.on('error', (error) => resolve(failed(`a connection to port ${port}`, error)));
    socket.on('connect', () => {
      resolve({ passed: true });
      socket.destroy();
    });
  });
}

function failed(what: string, error: NodeJS.ErrnoException): FailedCheck {
  return { passed: false, problem: `${what}: ${error.message}`, refused: error.code === 'ECONNREFUSED' };
}

/** @returns the timer that ends the check when it has taken too long */
function limitOf(checking: Parameters<typeof endAfter>[1]): NodeJS.Timeout {
  return endAfter(isMachineBusy() ? LIMIT_WHEN_BUSY_MS : LIMIT_MS, checking);
}
