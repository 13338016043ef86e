import type { EnginePlatform } from './engine.ts';

/** From this version on, `ip6tables` is enabled by default: https://github.com/moby/moby/pull/47747 */
const IP6TABLES_SINCE = 27;

/** Reads the responses to `GET /info` and `GET /version`. */
export function parsePlatform(
  info: { readonly OperatingSystem?: string; readonly SecurityOptions?: readonly string[] | null },
  version: { readonly Version: string; readonly Components?: readonly { readonly Name: string }[] },
): EnginePlatform {
  // Podman has its own version numbers, and forwards ports with NAT unless it is rootless.
  const isPodman = version.Components?.some(({ Name }) => Name.startsWith('Podman')) ?? false;
  return {
    isDockerDesktop: info.OperatingSystem?.startsWith('Docker Desktop') ?? false,
    isRootless: info.SecurityOptions?.includes('name=rootless') ?? false,
    hasIpv6Nat: isPodman || Number.parseInt(version.Version, 10) >= IP6TABLES_SINCE,
  };
}
