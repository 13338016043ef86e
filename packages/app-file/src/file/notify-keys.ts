/** The keys under `x-rollcall.notify`. */
import { WEBHOOK_FORMATS } from '@rollcall/monitor';
import * as v from 'valibot';
import { boolean, mapping, parseDuration, scalar, text } from './values.ts';

const INVALID_URL = 'must be one http:// or https:// URL, with any space or # percent-encoded';
const LOOPBACK = /^((.+\.)?localhost\.?|127(\.\d+){3}|0\.0\.0\.0|\[::1?\])$/;

function urlProblem(value: string): string | undefined {
  if (!/^https?:\/\/[^\s/#][^\s#]*$/i.test(value) || !URL.canParse(value)) return INVALID_URL;
  if (!LOOPBACK.test(new URL(value).hostname)) return undefined;
  return "is a loopback address, which leads to the monitor's own container: use host.docker.internal for the server";
}

/** An empty value turns it off, so that it can depend on a variable. */
const url = scalar(
  (given) => urlProblem(given.trim()) ?? INVALID_URL,
  (given) => (given.trim() && urlProblem(given.trim()) ? undefined : given.trim()),
);

const format = scalar(`must be one of ${WEBHOOK_FORMATS.join(', ')}`, (given) =>
  [...WEBHOOK_FORMATS, '' as const].find((each) => each === given.trim().toLowerCase()),
);

const interval = scalar('must be a duration from 1s to 1m', (given) => {
  const ms = parseDuration(given.trim()) ?? 0;
  return ms >= 1_000 && ms <= 60_000 ? ms : undefined;
});

export const notifyKeys = v.pipe(
  v.unknown(),
  v.transform((value) => (typeof value === 'string' ? { url: value } : value)),
  mapping({ url, format, heartbeat: url, ca: text, interval, resources: boolean }, true),
);
