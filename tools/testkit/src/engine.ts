import { fileURLToPath } from 'node:url';
import { connectEngine, type Engine } from '@rollcall/engine';

export const workspace = fileURLToPath(new URL('../../..', import.meta.url));

/** The engine in DOCKER_HOST, else the one that this workspace uses. */
export async function engineForTests(): Promise<Engine> {
  return await connectEngine({ workspace });
}
