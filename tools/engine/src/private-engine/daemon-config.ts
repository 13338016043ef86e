import type { Identity } from './identity.ts';

/** What containers get on Docker 29. Earlier versions give them a million, which hides programs that need more. */
const OPEN_FILES = { soft: 1_024, hard: 524_288 };

/**
 * The daemon.json of a private engine. Flags are not used, because dockerd would merge them with the
 * machine's /etc/docker/daemon.json and reject options that are set in both.
 *
 * @param openFilesMax the hard limit of this process, which even root may be unable to raise
 */
export function daemonConfig(
  identity: Identity,
  pool: string,
  mtu: number,
  openFilesMax: number,
): Record<string, unknown> {
  return {
    'data-root': identity.dataRoot,
    'exec-root': identity.execRoot,
    pidfile: identity.pidFile,
    hosts: [`unix://${identity.socket}`],
    containerd: identity.containerdSocket,
    bridge: identity.bridge,
    mtu,
    'default-address-pools': [{ base: pool, size: 24 }],
    'default-ulimits': {
      nofile: { Name: 'nofile', Soft: OPEN_FILES.soft, Hard: Math.min(OPEN_FILES.hard, openFilesMax) },
    },
    // Without this, a dockerd with custom address pools deletes docker0 on its second start, even if another
    // engine owns it (removeDefaultBridgeInterface in moby's daemon/daemon_unix.go).
    'live-restore': true,
    // Every dockerd assumes that it owns chains such as DOCKER and DOCKER-USER, and flushes them at startup.
    // This engine's rules are in network.ts, and its published ports use docker-proxy.
    iptables: false,
    ip6tables: false,
  };
}

/**
 * The containerd.toml of a private engine. By default, dockerd would use the machine's containerd, and its
 * containers would remain there after the engine is removed.
 */
export function containerdConfig(identity: Identity): string {
  const { dataRoot, runDirectory, containerdSocket } = identity;
  // JSON strings are valid TOML basic strings.
  return `version = 2
root = ${JSON.stringify(`${dataRoot}/containerd`)}
state = ${JSON.stringify(`${runDirectory}/containerd`)}
disabled_plugins = ["io.containerd.grpc.v1.cri"]

[grpc]
address = ${JSON.stringify(containerdSocket)}
`;
}
