import { connect } from 'node:net';
import { http, isMachineBusy } from '@rollcall/handler';
import { type Check, endAfter } from '@rollcall/membership';
import { BOOT_STATUSES, type BootCheck } from './boot-check.ts';
import type { BackendConfig, StatusRange } from './variables.ts';

/** Apps can use this to keep health checks out of their access logs. */
const USER_AGENT = 'rollcall-check';

export type CheckResult = { readonly passed: true } | FailedCheck;

export const PASSED: CheckResult = { passed: true };

export interface FailedCheck {
  readonly passed: false;
  /** The reason, for the log. */
  readonly problem: string;
  /** The failure is conclusive, as with a refused connection. A single slow or wrong response is not. */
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

/** A check that takes longer fails. */
const TIMEOUT_MS = 2_000;
/** On a busy machine every app is slow, and moving them in and out of rotation adds load on every node. */
const BUSY_TIMEOUT_MS = 5_000;

/** How the node checks its app. By default, an HTTP check sends a GET and expects 2xx or 3xx. */
export type AppCheck = Check & {
  readonly method?: string;
  readonly host?: string | undefined;
  readonly status?: StatusRange;
  readonly protocol?: BackendConfig['protocol'];
  /** Called when the app responds, or closes the connection of a TCP check, which has passed by then. */
  readonly onReaction?: () => void;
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
  /** The address at which balancers reach the node; undefined if it has none. */
  readonly address: string | undefined;
  /** Whether the app is currently considered ready. */
  readonly isReady: boolean;
}

/**
 * Checks the app on localhost, because many apps allow health checks only from there. If the connection is
 * refused, it tries the node's address. To become ready, an app must also accept connections at that address,
 * which the balancers use.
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
 * Checks the app once. It opens a new connection, because an app can respond on an existing one while
 * accepting no more. An HTTP check needs an expected status, and a TCP check only a connection. Never
 * rejects.
 *
 * @param signal aborts the check, which then fails
 * @param host the address to connect to
 */
export function checkApp(
  check: AppCheck,
  port: number,
  signal: AbortSignal,
  host = LOCALHOST,
): Promise<CheckResult> {
  const at = { host, port };
  if (check.by === 'tcp') return checkTcp(check, at, signal);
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
  const send = senderFor(check);
  const isWanted = ({ status }: CheckResponse) => status >= wanted.least && status <= wanted.most;
  const rejected = ({ status }: CheckResponse, where = ''): FailedCheck => ({
    passed: false,
    problem: `${method} ${path} responded with ${status} on port ${at.port}${where}`,
    refused: false,
  });

  const direct = await send(check, at, {}, signal);
  if ('problem' in direct) return direct;
  check.onReaction?.();
  if (!isRedirectToHttps(direct)) return isWanted(direct) ? PASSED : rejected(direct);
  const forwarded = await send(check, at, FORWARDED_HTTPS, signal);
  if ('problem' in forwarded) return forwarded;
  // Where the redirect is an accepted status, only a server error overrules it: a healthy API may have a 401 or 404 at `/`.
  const hasPassed = isWanted(forwarded) || (isWanted(direct) && forwarded.status < 500);
  return hasPassed ? PASSED : rejected(forwarded, ' after its redirect to HTTPS');
}

/** A slow page passes, and so does any other error, which the deploy judges sooner than its ready timeout would. */
export async function checkBoot(
  boot: BootCheck | undefined,
  { check, port, address = LOCALHOST, isReady }: CheckedApp,
  signal: AbortSignal,
): Promise<CheckResult> {
  if (!boot || isReady || check.by !== 'tcp' || Date.now() > boot.until) return PASSED;
  const request = { ...check, ...boot, by: 'http', method: 'GET' } as const;
  const response = await senderFor(request)(request, { host: address, port }, FORWARDED_HTTPS, signal);
  if ('problem' in response || !BOOT_STATUSES.includes(response.status)) return PASSED;
  return {
    passed: false,
    problem: `GET ${boot.path} responded with ${response.status}, unlike the old release`,
    refused: false,
  };
}

const senderFor = ({ protocol }: HttpCheck) => (protocol === 'h2c' ? requestHttp2 : requestHttp1);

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
    const headers = { host: hostFor(check, port), 'user-agent': USER_AGENT, ...forwarded };
    const options = { host, port, path, method, headers, agent: false, signal };
    // Like the balancers, the check does not verify the certificate. Few apps need node:https or node:http2,
    // so both are loaded lazily.
    const outgoing =
      protocol === 'https'
        ? process.getBuiltinModule('node:https').request({ ...options, rejectUnauthorized: false })
        : http.request(options);
    const timer = startTimeout(outgoing);
    outgoing.on('close', () => clearTimeout(timer));
    outgoing.on('error', (error) => resolve(failed(`${method} ${path}`, error)));
    outgoing.on('response', (incoming) => {
      resolve({ status: incoming.statusCode ?? 0, location: incoming.headers.location });
      // Discard the response body, and ignore its errors.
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
    const timer = startTimeout(session);
    const end = () => session.destroy(new Error('the check was aborted'));
    if (signal.aborted) end();
    signal.addEventListener('abort', end);
    session.on('error', (error) => resolve(failed(`${method} ${path}`, error)));
    session.on('close', () => {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
      resolve({ passed: false, problem: `${method} ${path}: the app closed the connection`, refused: false });
    });
    const stream = session.request({
      ':method': method,
      ':path': path,
      ':authority': hostFor(check, port),
      'user-agent': USER_AGENT,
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

/** Apps may reject hosts other than localhost. */
function hostFor({ host }: HttpCheck, port: number): string {
  return host ?? `${LOCALHOST}:${port}`;
}

function checkTcp(
  { onReaction }: AppCheck,
  { host, port }: Endpoint,
  signal: AbortSignal,
): Promise<CheckResult> {
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    const timer = startTimeout(socket);
    // The built-in `signal` option would leak one listener per socket.
    const end = () => socket.destroy(new Error('the check was aborted'));
    if (signal.aborted) end();
    signal.addEventListener('abort', end);
    socket.on('close', () => {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
    });
    socket.on('error', (error) => resolve(failed(`a connection to port ${port}`, error)));
    socket.on('connect', () => {
      resolve({ passed: true });
      if (!onReaction) return void socket.destroy();
      socket.end().once('readable', () => {
        onReaction();
        socket.destroy();
      });
    });
  });
}

function failed(what: string, error: NodeJS.ErrnoException): FailedCheck {
  return { passed: false, problem: `${what}: ${error.message}`, refused: error.code === 'ECONNREFUSED' };
}

/** @returns the timer that aborts the check when it times out */
function startTimeout(checking: Parameters<typeof endAfter>[1]): NodeJS.Timeout {
  return endAfter(isMachineBusy() ? BUSY_TIMEOUT_MS : TIMEOUT_MS, checking);
}
