import type { Engine } from '@rollcall/deploy';

/** The aliases that Docker accepts: https://github.com/containerd/platforms/blob/main/database.go */
const ALIASES = new Map([
  ['x86_64', 'amd64'],
  ['x86-64', 'amd64'],
  ['aarch64', 'arm64'],
  ['armhf', 'arm'],
  ['armel', 'arm'],
  ['i386', '386'],
]);

/** The 32-bit architecture that a 64-bit CPU usually runs, too. */
const COMPATIBLE = new Map([
  ['amd64', '386'],
  ['arm64', 'arm'],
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

/**
 * Whether an engine can be expected to run images of an architecture. The Engine API does not report emulation. Docker
 * Desktop includes it, and a server is assumed to lack it unless it already runs such an image.
 */
export async function canRun(engine: Engine, architecture: string): Promise<boolean> {
  if (engine.isLocal) return true;
  const native = await engine.architecture();
  if (architecture === native || architecture === COMPATIBLE.get(native)) return true;
  for (const { state, imageId } of await engine.containers()) {
    if (state === 'running' && (await engine.imageContent(imageId))?.architecture === architecture)
      return true;
  }
  return false;
}
