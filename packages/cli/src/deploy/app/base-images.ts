/** Finds Rollcall's images in a Dockerfile. If the engine lacked one, the builder would look for it on Docker Hub. */
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import * as v from 'valibot';
import type { Engine } from '../../engine/engine.ts';
import { type ImageHost, ownImage } from '../../images/obtain.ts';
import { ownName, shortName } from '../../images/own-images.ts';
import { CliError } from '../../model/errors.ts';

const strings = v.fallback(v.record(v.string(), v.nullable(v.string())), {});
const buildSection = v.object({
  context: v.fallback(v.string(), '.'),
  dockerfile: v.fallback(v.string(), 'Dockerfile'),
  dockerfile_inline: v.fallback(v.optional(v.string()), undefined),
  args: strings,
});

/** FROM, `COPY --from=`, `RUN --mount=from=`, and the default of an ARG that one of them may use. */
const REFERENCE = /(?:^\s*FROM\s+(?:--\S+\s+)*|^\s*ARG\s+\w+=|[-,=]from=)["']?([^\s"',]+)/gim;

/** A name in Rollcall's namespace, whose rest may be a tag, a digest or a variable. */
const OWN_NAMESPACE = /^rollcall\/[^/]+$/;

/** @param build a `build` section as Compose has resolved it */
export async function ownBaseImages(build: Readonly<Record<string, unknown>>): Promise<string[]> {
  const { context, dockerfile, dockerfile_inline: inline, args } = v.parse(buildSection, build);
  // The context may be a URL, and Compose reports a missing Dockerfile itself.
  const text = inline ?? (await readFile(resolve(context, dockerfile), 'utf8').catch(() => ''));
  const references = [...text.replace(/^\s*#.*$/gm, '').matchAll(REFERENCE)].map(([, name]) => name);
  const names = [...references, ...Object.values(args)].map((name) =>
    shortName(name ?? '').replace(/:latest$/, ''),
  );
  return [...new Set(names)].filter((name) => OWN_NAMESPACE.test(name));
}

/**
 * Ensures that the builder takes the images from its engine.
 *
 * @throws CliError `BUILD_FAILED`, `IMAGE_ABSENT`
 */
export async function requireBaseImages(
  bases: readonly string[],
  { service, section }: { readonly service: string; readonly section: Readonly<Record<string, unknown>> },
  builder: Engine,
  host: ImageHost,
): Promise<void> {
  for (const base of bases) {
    const rejection = (advice: string) =>
      new CliError('BUILD_FAILED', `the build of ${service} would pull ${base} from Docker Hub`, {
        advice: ['Rollcall does not publish its images there.', advice],
      });
    if (section['pull']) throw rejection('Remove `pull` from the `build` section.');
    if (ownName(base) !== undefined) await ownImage(builder, base, host);
    else if (base.includes('$') || (await builder.imageId(base)) === undefined)
      throw rejection('Write the name without a tag, a digest or a variable.');
  }
}
