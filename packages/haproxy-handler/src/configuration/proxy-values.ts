import { CLOUDFLARE, CLOUDFLARE_NETWORKS, expandNetworks } from '@rollcall/service-settings';

/** HAProxy accepts 64 words on a line, and some CDNs have hundreds of networks. */
const ROW_LENGTH = 50;

type Networks = readonly { readonly network: string }[];

/** What a template knows about the trusted proxies. */
export interface ProxyValues {
  readonly trustedProxies: Networks;
  /** The same networks, in rows that each fit on one line. */
  readonly trustedProxyRows: readonly { readonly networks: Networks }[];
  /** Empty unless `cloudflare` is trusted. */
  readonly cloudflareProxies: Networks;
}

export function proxyValues(entries: readonly string[]): ProxyValues {
  const trustedProxies = expandNetworks(entries).map((network) => ({ network }));
  return {
    trustedProxies,
    trustedProxyRows: Array.from({ length: Math.ceil(trustedProxies.length / ROW_LENGTH) }, (_, row) => ({
      networks: trustedProxies.slice(row * ROW_LENGTH, (row + 1) * ROW_LENGTH),
    })),
    cloudflareProxies: entries.includes(CLOUDFLARE)
      ? CLOUDFLARE_NETWORKS.map((network) => ({ network }))
      : [],
  };
}
