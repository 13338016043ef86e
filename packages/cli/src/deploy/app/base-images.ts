/** Finds Rollcall's images in a Dockerfile. If the engine lacked one, the builder would look for it on Docker Hub. */
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import * as v from 'valibot';
import { ownName } from '../../images/own-images.ts';

const strings = v.fallback(v.record(v.string(), v.nullable(v.string())), {});
const buildSection = v.object({
  context: v.fallback(v.string(), '.'),
  dockerfile: v.fallback(v.string(), 'Dockerfile'),
  dockerfile_inline: v.fallback(v.optional(v.string()), undefined),
  args: strings,
});

/** FROM, `COPY --from=`, `RUN --mount=from=`, and the default of an ARG that one of them may use. */
const REFERENCE = /(?:^\s*FROM\s+(?:--\S+\s+)*|^\s*ARG\s+\w+=|[-,=]from=)["']?([^\s"',]+)/gim;

/** @param build a `build` section as Compose has resolved it */
export async function ownBaseImages(build: Readonly<Record<string, unknown>>): Promise<string[]> {
  const { context, dockerfile, dockerfile_inline: inline, args } = v.parse(buildSection, build);
  // The context may be a URL, and Compose reports a missing Dockerfile itself.
  const text = inline ?? (await readFile(resolve(context, dockerfile), 'utf8').catch(() => ''));
  const references = [...text.replace(/^\s*#.*$/gm, '').matchAll(REFERENCE)].map(([, name]) => name);
  const names = [...references, ...Object.values(args)].flatMap((name) => ownName(name ?? '') ?? []);
  return [...new Set(names)].map((name) => `rollcall/${name}`);
}
