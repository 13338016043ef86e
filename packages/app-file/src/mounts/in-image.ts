import { join, posix, resolve } from 'node:path';
import type { BuildFacts } from '../dockerfile/build-context.ts';
import { Dockerignore } from '../dockerfile/dockerignore.ts';
import { type Bind, pathWithin } from './sources.ts';

/** A Dockerfile for development copies only these, and leaves the code to a mount. */
const SETUP_FILE =
  /^(package|yarn|pnpm|bun\.|composer|requirements|pyproject|poetry|uv\.|Pipfile|Gemfile|go\.|Cargo|pom\.|mix\.|tsconfig|prisma|\.\w)|entrypoint|\.sh$/i;

/** Whether the image already has the code of a mounted directory, or a build of it, at the mount's target. */
export function isInImage(
  { path, target }: Pick<Bind, 'path' | 'target'>,
  context: string,
  { copies, dockerignore }: Pick<BuildFacts, 'copies' | 'dockerignore'>,
): boolean {
  const inContext = pathWithin(context, path);
  if (inContext && new Dockerignore(dockerignore).ignores(`${inContext}/any-file`)) return false;
  const isCode = (source: string) => !SETUP_FILE.test(posix.basename(source));
  return copies.some(({ source, destination, isFromStage }) => {
    if (isFromStage) return isCode(source) && pathWithin(path, context) !== undefined;
    const from = resolve(join(context, source));
    const within = pathWithin(from, path);
    // The working directory of the base image is unknown, so a relative destination may be anywhere.
    if (!posix.isAbsolute(destination)) return isCode(source) && pathWithin(path, from) !== undefined;
    if (within !== undefined) return posix.resolve(destination, within) === target;
    return (
      isCode(source) && pathWithin(path, from) !== undefined && pathWithin(target, destination) !== undefined
    );
  });
}
