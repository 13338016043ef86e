import * as v from 'valibot';
import { crypto } from './crypto.ts';
import { isKnownBefore, type ServiceRoute } from './route.ts';
import { formatServiceRoutes, parseServiceRoutes } from './wire-routes.ts';

/**
 * The part of a node's announcement that does not fit into its 512 bytes of tags. The tags carry a digest of the details, and
 * the node's `IdentityServer` serves them.
 */
export interface Details {
  readonly claims?: readonly ServiceRoute[];
  readonly settings?: string;
}

export const DETAILS_BYTES_MAX = 262_144;

/** The wire format of the details: one line of JSON. */
const Text = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    rt: v.exactOptional(
      v.pipe(
        v.string(),
        v.transform(parseServiceRoutes),
        v.check((routes) => routes !== undefined, 'must be a list of SINCE:ROUTE'),
        v.transform((routes) => routes ?? []),
      ),
    ),
    set: v.exactOptional(v.string()),
  }),
);

export function formatDetails({ claims, settings }: Details): string {
  return JSON.stringify({
    ...(claims && { rt: formatServiceRoutes(claims) }),
    ...(settings !== undefined && { set: settings }),
  });
}

/** Returns undefined if the text is not valid in this version. */
export function parseDetails(text: string): Details | undefined {
  const parsed = v.safeParse(Text, text);
  if (!parsed.success) return undefined;
  const { rt, set } = parsed.output;
  return { ...(rt && { claims: rt }), ...(set !== undefined && { settings: set }) };
}

export function digestOf(text: string): string {
  return crypto().createHash('sha256').update(text).digest('hex').slice(0, 16);
}

/** Each route takes at least 4 of the 512 bytes. */
const ROUTES_IN_TAGS_MAX = 128;
/** A placeholder route. Earlier versions would send all requests to a node that announces no routes. */
const NOWHERE = 'none.invalid';

/**
 * The routes that stay in the tags for balancers of versions that do not fetch details: as many as fit, of the kinds that
 * they know.
 */
export function routesBesideDetails(
  claims: readonly ServiceRoute[],
  fits: (some: readonly ServiceRoute[]) => boolean,
): readonly ServiceRoute[] {
  const known = claims.filter(({ route }) => isKnownBefore(route));
  let count = Math.min(known.length, ROUTES_IN_TAGS_MAX);
  while (count > 0 && !fits(known.slice(0, count))) count -= 1;
  return count > 0 ? known.slice(0, count) : [{ route: NOWHERE, since: 0 }];
}
