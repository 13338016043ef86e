import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { isAbsolute } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { EngineError } from './errors.ts';
import { hasCommand, type Outcome, run } from './run.ts';

/** Maps a command or an absolute file path to the Debian and Ubuntu package that provides it. */
type PackageOf = Readonly<Record<string, string>>;

/** `DPkg::Lock::Timeout` does not wait for the lock of apt's lists. */
const lockTimeoutMs = 10 * 60_000;
const lockPauseMs = 3_000;
const lastLines = 15;

/** For messages: what the packages are needed for, and the alternative to installing them. */
export interface Need {
  what: string;
  otherwise: string;
}

export const anotherEngine = 'start Docker or Podman yourself, or set DOCKER_HOST';

/**
 * Installs the packages for missing commands and files. If any are missing, it also installs `extra`.
 * @throws EngineError UNSUPPORTED_MACHINE if apt is unavailable to this user, INSTALL_FAILED
 */
export async function installMissing(
  need: Need,
  needs: PackageOf,
  extra: readonly string[],
  progress: (line: string) => void,
): Promise<void> {
  const missing: string[] = [];
  for (const [wanted, name] of Object.entries(needs)) {
    if (!(isAbsolute(wanted) ? existsSync(wanted) : await hasCommand(wanted))) missing.push(name);
  }
  if (missing.length === 0) return;
  const packages = [...new Set([...missing, ...extra])];
  await requireInstallable(need, packages);
  progress(`Installing ${packages.join(', ')} with apt`);
  const install = ['install', '--yes', '--no-install-recommends', ...packages];
  let outcome = await apt(install, progress);
  if (outcome.code !== 0) {
    // The lists are missing or out of date. The update may fail for an unrelated source.
    await apt(['update'], progress);
    outcome = await apt(install, progress);
  }
  if (outcome.code === 0) return;
  throw new EngineError(
    'INSTALL_FAILED',
    [
      `\`apt-get ${install.join(' ')}\` failed with code ${outcome.code}:`,
      ...outcome.lines.slice(-lastLines).map((line) => `  ${line}`),
      `Run it manually, fix the reported problem, and try again. The packages are needed for ${need.what}.`,
    ].join('\n'),
  );
}

async function requireInstallable({ what, otherwise }: Need, packages: readonly string[]): Promise<void> {
  const release = await readFile('/etc/os-release', 'utf8').catch(() => '');
  if (canInstall({ release, hasApt: await hasCommand('apt-get'), uid: process.getuid?.() })) return;
  throw new EngineError(
    'UNSUPPORTED_MACHINE',
    `${what} needs ${packages.join(', ')}, which can be installed only on Debian or Ubuntu as root. ` +
      `Run this as root there; elsewhere ${otherwise}.`,
  );
}

/** Whether packages can be installed here; `release` is the text of /etc/os-release. */
export function canInstall(machine: { release: string; hasApt: boolean; uid: number | undefined }): boolean {
  return machine.uid === 0 && machine.hasApt && /^ID(_LIKE)?=.*\b(debian|ubuntu)\b/m.test(machine.release);
}

async function apt(args: readonly string[], progress: (line: string) => void): Promise<Outcome> {
  const end = performance.now() + lockTimeoutMs;
  const options = ['-q', '-o', `DPkg::Lock::Timeout=${lockTimeoutMs / 1000}`, '-o', 'Dpkg::Use-Pty=0'];
  for (;;) {
    const outcome = await run('apt-get', [...options, ...args], {
      env: { DEBIAN_FRONTEND: 'noninteractive', NEEDRESTART_MODE: 'a' },
    });
    const locked =
      outcome.code !== 0 && outcome.lines.some((line) => /Could not get lock|Unable to lock/.test(line));
    if (!locked || performance.now() >= end) return outcome;
    progress('Waiting for another apt process to finish');
    await delay(lockPauseMs);
  }
}
