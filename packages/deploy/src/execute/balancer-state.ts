import { resolveUserId } from '../engine/user.ts';
import { isLive } from '../model/container.ts';
import type { DeployContext } from '../state/context.ts';
import { balancerView, readStatus } from '../state/node-status.ts';

/** What a balancer cannot learn from the members: the services without nodes, and those in maintenance. */
const STATE_FILES = ['/nodes/.away-services.json', '/nodes/.maintenance.json'];
/** With this file, a balancer accepts no clients before it has joined the cluster. */
export const OTHERS_SERVE = '/nodes/.others-serve';

/** Copies the state of another balancer, preferably a running one, into a balancer that has not started yet. */
export async function inheritState(id: string, { engine, read }: DeployContext): Promise<void> {
  const others = (await read()).containers.filter(
    ({ role, state }) => role === 'balancer' && state !== 'created',
  );
  const source = others.find(isLive) ?? others[0];
  if (!source) return;
  const owner = await resolveUserId(engine, id);
  for (const path of STATE_FILES) {
    const content = await engine.readFile(source.id, path);
    if (content !== undefined) await engine.putFile(id, { path, content, mode: 0o644, owner });
  }
  const servers = isLive(source) ? balancerView(await readStatus(engine, source))?.servers : undefined;
  if (servers?.some(({ up }) => up))
    await engine.putFile(id, { path: OTHERS_SERVE, content: Buffer.alloc(0), mode: 0o644, owner });
}
