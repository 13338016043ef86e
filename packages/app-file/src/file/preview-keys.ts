/** `x-rollcall.preview`. */
import { parseRoute } from '@rollcall/membership';
import * as v from 'valibot';
import { mapping, scalar } from './values.ts';

const UNIT_MS = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };
export const DEFAULT_LIFETIME_MS = 7 * UNIT_MS.d;

const domain = scalar('must be a domain, such as preview.example.com', (text) => {
  const host = parseRoute(text.trim().replace(/^\*\./, ''));
  return host && /^[a-z0-9.-]+$/.test(host) ? host : undefined;
});

/** In ms, or null. */
const lifetime = scalar('must be a duration, such as 12h or 7d, or never', (text) => {
  const value = text.trim().toLowerCase();
  if (value === 'never') return null;
  const [, amount, unit] = /^([1-9]\d{0,4}) ?([smhd])$/.exec(value) ?? [];
  return unit ? Number(amount) * UNIT_MS[unit as keyof typeof UNIT_MS] : undefined;
});

/** A named volume would be deleted with the first preview. */
const hostMount = scalar('must be SOURCE:TARGET:ro, with an absolute path on the server', (text) =>
  /^\/[^:]+:\/[^:]+:ro$/.test(text.trim()) ? text.trim() : undefined,
);

export const previewKeys = mapping(
  {
    domain,
    expire: lifetime,
    'env-file': scalar('must be the path of a file', String),
    'balancer-volume': v.pipe(
      v.unknown(),
      v.transform((value) => [value].flat()),
      v.array(hostMount),
    ),
  },
  true,
);
