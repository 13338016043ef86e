/** The aliases that Docker accepts: https://github.com/containerd/platforms/blob/main/database.go */
const ALIASES = new Map([
  ['x86_64', 'amd64'],
  ['x86-64', 'amd64'],
  ['aarch64', 'arm64'],
  ['armhf', 'arm'],
  ['armel', 'arm'],
  ['i386', '386'],
]);

/** The architecture in a service's `platform`, as an image states it; undefined if it names none. */
export function parseArchitecture(platform: string | undefined): string | undefined {
  const [name] =
    platform
      ?.toLowerCase()
      .replace(/^linux\b\/?/, '')
      .split('/') ?? [];
  return name ? (ALIASES.get(name) ?? name) : undefined;
}
