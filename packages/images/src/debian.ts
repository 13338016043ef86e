import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { PassThrough, type Readable } from 'node:stream';
import { progressError, pullImage } from '@rollcall/docker';
import { ImageError, messageOf } from './errors.ts';
import type { Engine } from './find-image.ts';
import { findImage, type ImageFound } from './find-image.ts';
import { sourceDateEpoch } from './reproducible.ts';

const official = { name: 'debian', tag: 'trixie-slim' };

/** A registry responds promptly unless a firewall drops the packets. */
const idleTimeoutMs = 20_000;

/** The keyring that mmdebstrap uses to verify Debian's packages. */
export const keyring = '/usr/share/keyrings/debian-archive-keyring.gpg';
const suites = [
  ['http://deb.debian.org/debian', 'trixie'],
  ['http://deb.debian.org/debian', 'trixie-updates'],
  ['http://deb.debian.org/debian-security', 'trixie-security'],
] as const;

/** Debian's slim image also excludes these paths. The copyright files must stay. */
const excluded = ['/usr/share/man/*', '/usr/share/info/*', '/usr/share/locale/*', '/usr/share/doc/*'];
const included = ['/usr/share/doc/*/copyright', '/usr/share/locale/locale.alias'];

/**
 * These options persist for later builds: apt creates no binary caches (50 MB) and fetches no translations.
 */
const aptOptions = [
  'Acquire::Languages "none"',
  'APT::Install-Recommends "false"',
  'Dir::Cache::pkgcache ""',
  'Dir::Cache::srcpkgcache ""',
];

/** This option is set in a hook instead, because mmdebstrap itself needs the packages that it downloads. */
const keepNoPackages = `echo 'APT::Keep-Downloaded-Packages "false";' > "$1/etc/apt/apt.conf.d/99rollcall"`;

/** The PATH of scripts and sudo often lacks the system directories. */
const PATH = `${process.env['PATH'] ?? ''}:/usr/sbin:/usr/bin:/sbin:/bin`;

/** Files that differ between runs or machines. */
const variableFiles = [
  'etc/hostname',
  'etc/resolv.conf',
  'var/log/*.log',
  'var/log/apt/*',
  'var/cache/ldconfig/*',
];

export interface DebianOptions {
  /** The image's tag, such as `rollcall/debian:trixie`. */
  tag: string;
  progress: (line: string) => void;
  /** Called before mmdebstrap is needed, to install it. */
  prepare?: () => Promise<void>;
}

/**
 * Ensures that the engine has the Debian 13 base image under this tag. It uses `debian:trixie-slim` if the
 * engine has it or can pull it. Otherwise, it builds one with mmdebstrap, which requires root on Debian or
 * Ubuntu.
 *
 * @throws ImageError DEBIAN_FAILED
 */
export async function ensureDebian(engine: Engine, options: DebianOptions): Promise<ImageFound> {
  const { tag, progress, prepare } = options;
  const present = await findImage(engine, tag);
  if (present) return await completed(engine, present, options);
  const pulled = await useOfficial(engine, tag, progress);
  if (pulled) return await completed(engine, pulled, options);
  await requireSameArchitecture(engine);
  await prepare?.();
  progress('Building a Debian 13 image from Debian packages (about a minute)');
  return await importDebian(engine, tag, debianArchive());
}

/**
 * A pull into the containerd store skips a layer that an app's image has brought in another compression:
 * https://github.com/moby/moby/issues/49784. Nothing can be built on the result, but its containers have all files.
 * Pulling Debian first would not be enough, because an upgrade may need it again after a prune.
 */
async function completed(
  engine: Engine,
  image: ImageFound,
  { tag, progress }: DebianOptions,
): Promise<ImageFound> {
  const { docker } = engine;
  const query = { manifests: true, filters: { reference: [tag] } };
  const [listed] = (await docker.listImages(query)) as {
    Manifests?: { Kind: string; Available: boolean }[];
  }[];
  if (listed?.Manifests?.some(({ Kind, Available }) => Kind === 'image' && Available) ?? true) return image;
  progress(`Restoring the layer of ${tag} that Docker skipped`);
  const container = await docker.createContainer({ Image: tag, Cmd: ['bash'] });
  try {
    return await importDebian(engine, tag, (await container.export()) as Readable);
  } finally {
    await container.remove();
  }
}

/** mmdebstrap installs this machine's programs, and the engine would label them with its own architecture. */
async function requireSameArchitecture({ docker, host }: Engine): Promise<void> {
  const { Arch } = await docker.version();
  if (Arch === (process.arch === 'x64' ? 'amd64' : process.arch)) return;
  throw new ImageError(
    'DEBIAN_FAILED',
    `This machine cannot build Debian for ${Arch}.\nPull or load ${official.name}:${official.tag} on ${host}, and try again.`,
  );
}

async function useOfficial(
  engine: Engine,
  tag: string,
  progress: (line: string) => void,
): Promise<ImageFound | undefined> {
  const name = `${official.name}:${official.tag}`;
  const isNew = !(await findImage(engine, name));
  if (isNew) {
    progress(`Pulling ${name}`);
    const problem = await pull(engine, name).catch(messageOf);
    if (problem !== undefined) {
      progress(`Cannot pull ${name} (${problem}); building it from Debian packages instead`);
      return undefined;
    }
  }
  const [repo = tag, version = 'latest'] = tag.split(':');
  await engine.docker.getImage(name).tag({ repo, tag: version });
  // Keep only Rollcall's tag, so that removing that tag removes the image.
  if (isNew) await engine.docker.getImage(name).remove();
  return await findImage(engine, tag);
}

async function pull(engine: Engine, name: string): Promise<string | undefined> {
  const silence = new AbortController();
  const watch = setTimeout(
    () => silence.abort(new Error(`no response within ${idleTimeoutMs / 1000} s`)),
    idleTimeoutMs,
  );
  try {
    const stream = await pullImage(engine.docker, name, { abortSignal: silence.signal });
    return await progressError(engine.docker, stream, () => watch.refresh());
  } catch (error) {
    return messageOf(silence.signal.aborted ? silence.signal.reason : error);
  } finally {
    clearTimeout(watch);
  }
}

async function importDebian(engine: Engine, tag: string, archive: Readable): Promise<ImageFound> {
  const [repo, version = 'latest'] = tag.split(':');
  try {
    const stream = await engine.docker.importImage(archive, {
      repo,
      tag: version,
      changes: ['CMD ["bash"]'],
    });
    const error = await progressError(engine.docker, stream);
    const problem = archive.errored ?? error;
    if (problem) throw problem instanceof Error ? problem : new Error(problem);
  } catch (error) {
    const cause = archive.errored ?? error;
    if (cause instanceof ImageError) throw cause;
    throw new ImageError('DEBIAN_FAILED', `The engine cannot import ${tag}: ${messageOf(cause)}`, { cause });
  }
  const made = await findImage(engine, tag);
  if (made) return made;
  throw new ImageError('DEBIAN_FAILED', `The engine imported ${tag} but does not have it.`);
}

/**
 * A tar archive of Debian 13's minimal system, with the same bytes for the same packages. When mmdebstrap fails, the
 * stream ends with an ImageError DEBIAN_FAILED. Needs mmdebstrap and root.
 */
function debianArchive(): Readable {
  const child = spawn('mmdebstrap', mmdebstrapArguments(), {
    env: { ...process.env, PATH, LC_ALL: 'C', SOURCE_DATE_EPOCH: String(sourceDateEpoch) },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const archive = new PassThrough();
  const lines: string[] = [];
  createInterface({ input: child.stderr }).on('line', (line) => lines.push(line));
  const fail = (reason: string) => {
    const last = lines.slice(-15).map((line) => `  ${line}`);
    archive.destroy(
      new ImageError(
        'DEBIAN_FAILED',
        [
          `mmdebstrap ${reason}:`,
          ...last,
          'The Debian mirror deb.debian.org or a registry must be reachable.',
        ].join('\n'),
      ),
    );
  };
  child.once('error', ({ message }) =>
    fail(`cannot be run (${message}): install the Debian or Ubuntu package of that name`),
  );
  child.once('close', (code) => (code === 0 ? archive.end() : fail(`failed with code ${code}`)));
  archive.once('close', () => child.kill());
  child.stdout.pipe(archive, { end: false });
  return archive;
}

function mmdebstrapArguments(): string[] {
  return [
    '--variant=minbase',
    '--format=tar',
    ...excluded.map((path) => `--dpkgopt=path-exclude=${path}`),
    ...included.map((path) => `--dpkgopt=path-include=${path}`),
    ...aptOptions.map((option) => `--aptopt=${option}`),
    `--customize-hook=${keepNoPackages}`,
    `--customize-hook=cd "$1" && rm -rf ${variableFiles.join(' ')}`,
    'trixie',
    '-',
    ...suites.map(([mirror, suite]) => `deb [signed-by=${keyring}] ${mirror} ${suite} main`),
  ];
}
