import type { DeployContext } from '../../state/context.ts';
import { readyNow } from './wait.ts';

/** The names of the app nodes that are ready now, which must also be ready with a new balancer. */
export async function servingNodes(context: DeployContext): Promise<string[]> {
  const nodes = (await context.read()).containers.filter(({ role }) => role === 'backend');
  return (await readyNow(nodes, context)).map(({ node }) => node);
}
