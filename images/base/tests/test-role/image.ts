import { readFileSync } from 'node:fs';
import type { Stage } from '@rollcall/testkit';

const read = (file: string) => readFileSync(new URL(file, import.meta.url), 'utf8');

/** Arguments and environment of the service `configured`. */
export interface Configured {
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

/**
 * Makes an image with the role of this directory from `rollcall/base`, as every role's image is made: copies the role,
 * then compiles its services.
 *
 * @returns the image's name
 */
export async function testRoleImage(stage: Stage, configured: Configured): Promise<string> {
  const container = await stage.run({
    image: 'rollcall/base',
    user: '0',
    cmd: ['node', '/opt/rollcall/node_modules/@rollcall/handler/dist/compile.js'],
    files: {
      '/opt/rollcall/role/index.js': read('role.js'),
      '/opt/test/service.js': read('service.js'),
      '/opt/test/configured.json': JSON.stringify(configured),
    },
  });
  if ((await container.waitForExit()) !== 0) throw new Error(await container.logs());
  stage.ownImage(stage.id);
  const labels = Object.entries(stage.labels).map(([key, value]) => `LABEL ${key}=${value}`);
  const compiled = stage.docker.getContainer(container.id) as unknown as Committable;
  await compiled.commit({ repo: stage.id, changes: ['USER 7373:7373', 'CMD []', ...labels].join('\n') });
  return stage.id;
}

/** A dockerode method that its type definitions lack. */
interface Committable {
  commit(options: { readonly repo: string; readonly changes: string }): Promise<unknown>;
}
