import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join, posix, resolve } from 'node:path';
import { decodeText } from '@rollcall/templating/files';
import type { Build } from '../file/compose-services.ts';
import { type DockerfileFacts, parseDockerfile } from './dockerfile.ts';
import { Dockerignore, PathPattern } from './dockerignore.ts';

export const PRODUCTION_ENV_FILES = ['.env.production', '.env.prod'];

export interface BuildFacts extends DockerfileFacts {
  /** That of the Dockerfile. */
  readonly text: string;
  readonly context: string;
  readonly dockerignore: string;
  /** Its path, even if it does not exist. */
  readonly ignoreFile: string;
  /** The paths of the env files that the build would copy into the image. */
  readonly leakedEnvFiles: readonly string[];
}

/** Returns undefined if the Dockerfile cannot be read, as for a remote context. Compose reports that when it builds. */
export async function readBuild(build: Build, directory: string): Promise<BuildFacts | undefined> {
  const context = resolve(directory, build.context);
  const dockerfile = resolve(context, build.dockerfile);
  const text = build.dockerfile_inline ?? (await readIfPossible(dockerfile));
  if (text === undefined) return undefined;
  const facts = parseDockerfile(text, build.target);
  const own = `${dockerfile}.dockerignore`;
  const ignoreFile = existsSync(own) ? own : join(context, '.dockerignore');
  const ignored = await readIfPossible(ignoreFile);
  const copied = ['.env', ...PRODUCTION_ENV_FILES].filter((name) =>
    copies(name, facts.sources, ignored ?? ''),
  );
  return {
    ...facts,
    text,
    context,
    ignoreFile,
    dockerignore: ignored ?? '',
    leakedEnvFiles: copied.map((name) => join(context, name)).filter(existsSync),
  };
}

/** @param path relative to the context */
export function copies(path: string, sources: readonly string[], dockerignore: string): boolean {
  const isCopied = (source: string) => new PathPattern(clean(source) || '**').depthIn(path) > 0;
  try {
    return !new Dockerignore(dockerignore).ignores(path) && sources.some(isCopied);
  } catch {
    // The build reports an invalid pattern.
    return true;
  }
}

/** Returns a path relative to the context; empty for the context itself. */
export function clean(path: string): string {
  return posix.resolve('/', path).slice(1);
}

async function readIfPossible(path: string): Promise<string | undefined> {
  return await readFile(path)
    .then((bytes) => decodeText(bytes, path))
    .catch(() => undefined);
}
