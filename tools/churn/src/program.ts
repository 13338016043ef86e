import { createRequire } from 'node:module';
import { build } from 'esbuild';

/**
 * Bundles a workspace program and its imports into one ES module, so that it needs only Node to run.
 * @param name a package export, such as `@rollcall/churn/sender`
 */
export async function programCode(name: string): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: [createRequire(import.meta.url).resolve(name)],
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    conditions: ['@rollcall/source'],
    write: false,
  });
  return outputFiles[0]?.text ?? '';
}
