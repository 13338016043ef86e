/** Identifies a build by its inputs, because its result differs on every machine that lacks the build cache. */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { isAbsolute, join, resolve } from 'node:path';
import { ownName } from '@rollcall/deploy';
import { baseImages, type ImageHost, type ServiceBuild, wantedBuild } from '@rollcall/drivers';
import { Dockerignore } from '../../dockerfile/dockerignore.ts';
import { mappingAt } from '../../file/values.ts';
import { contextDigest } from './context-digest.ts';
import { copiedPaths, WHOLE_CONTEXT } from './copied-paths.ts';

/** With these keys, the file requests something new from every build. */
const ALWAYS_BUILT = ['no_cache', 'no_cache_filter', 'pull'];
/** These keys are paths on this machine, or do not affect the image. Any other key is an input as it is written. */
const OMITTED = ['context', 'dockerfile', 'additional_contexts', 'cache_from', 'cache_to', 'ssh', 'tags'];

export interface BuildInputs {
  readonly digest: string;
  /** The patterns of the context's files that the digest covers. */
  readonly copied: readonly string[];
}

interface InputsHost extends Pick<ImageHost, 'imageSources'> {
  /** Returns the content of one of the file's top-level secrets. */
  readSecret(name: string): Promise<string>;
}

/**
 * @param builds a build, and those whose images it uses
 * @returns why the build has to run in any case, if an input is unknown
 */
export async function readInputs(
  builds: readonly ServiceBuild[],
  host: InputsHost,
): Promise<BuildInputs | { readonly doubt: string }> {
  try {
    const all = await Promise.all(builds.map((build) => inputsOf(build, host)));
    const digest = createHash('sha256').update(JSON.stringify(all, inOrder)).digest('hex');
    return { digest, copied: all.flatMap(({ copied }) => copied) };
  } catch (error) {
    return { doubt: (error as Error).message };
  }
}

/**
 * Whether the inputs cover all that a finished build has read. A base image can add steps with ONBUILD.
 *
 * @param steps the instructions that the builder has reported; undefined if it does not report them
 */
export function coversSteps({ copied }: BuildInputs, steps: readonly string[] | undefined): boolean {
  const read = steps ? copiedPaths(steps.join('\n')) : [WHOLE_CONTEXT];
  return read?.every((path) => copied.includes(path) || copied.includes(WHOLE_CONTEXT)) ?? false;
}

async function inputsOf({ section, architecture, platform }: ServiceBuild, host: InputsHost) {
  const key = ALWAYS_BUILT.find((each) => section[each]);
  if (key) throw new Error(`it has \`${key}\``);
  const context = localDirectory(section['context']);
  const inline = section['dockerfile_inline'];
  const path = resolve(context, String(section['dockerfile'] ?? 'Dockerfile'));
  const dockerfile = inline ? String(inline) : await readFile(path, 'utf8');
  if (/^\s*(?:#|\/\/)\s*syntax\s*=(?!\s*(?:\S+\/)?docker\/dockerfile\b)/im.test(dockerfile))
    throw new Error('its Dockerfile has a custom syntax');
  const copied = copiedPaths(dockerfile);
  if (!copied) throw new Error('its Dockerfile may ADD a URL without --checksum');
  const bases = await baseImages({ section, architecture });
  if (bases.some((image) => image.includes('$'))) throw new Error('the name of a base image is computed');

  const ignore = await readDockerignore(context, inline ? undefined : path);
  const contexts = Object.entries(mappingAt(section['additional_contexts'])).map(
    async ([name, source]) => [name, await additionalContext(String(source))] as const,
  );
  const secrets = [section['secrets'] ?? []].flat().map((each) => String(mappingAt(each)['source'] ?? each));
  const own = bases.flatMap((image) => ownName(image) ?? []);
  const contents = await Promise.all([
    contextDigest(context, ignore, copied),
    Promise.all(contexts).then(Object.fromEntries),
    Promise.all(secrets.map((name) => host.readSecret(name))),
    Promise.all(own.map(async (name) => (await wantedBuild(name, host)).sources)),
  ]);
  const keys = Object.fromEntries(Object.entries(section).filter(([name]) => !OMITTED.includes(name)));
  return { platform: platform ?? `linux/${architecture}`, keys, dockerfile, copied, contents };
}

async function additionalContext(source: string): Promise<string> {
  if (/^(?:docker-image|service):/.test(source)) return source;
  const directory = localDirectory(source);
  return await contextDigest(directory, await readDockerignore(directory), [WHOLE_CONTEXT]);
}

/** Compose makes local paths absolute. The message omits the URL, which may contain a token. */
function localDirectory(context: unknown): string {
  if (typeof context === 'string' && isAbsolute(context)) return context;
  throw new Error('it has a remote context');
}

/** The file is read as UTF-8 whatever its encoding, because the builder does the same. */
async function readDockerignore(context: string, dockerfile?: string): Promise<Dockerignore> {
  const read = (path: string) =>
    readFile(path, 'utf8').catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
      return undefined;
    });
  const specific = dockerfile && (await read(`${dockerfile}.dockerignore`));
  return new Dockerignore(specific ?? (await read(join(context, '.dockerignore'))) ?? '');
}

/** Versions of Compose differ in the order of keys. */
function inOrder(_: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}
