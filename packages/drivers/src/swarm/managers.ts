import type { SwarmHost } from './model.ts';

/** The fewest managers of which one can be lost. */
const RESILIENT_COUNT = 3;

/** Explains what a Swarm risks with its number of managers, if it has the hosts for enough of them. */
export function managerProblem(
  hosts: readonly Pick<SwarmHost, 'name' | 'role' | 'state'>[],
): string | undefined {
  const count = hosts.filter(({ role }) => role === 'manager').length;
  const workers = hosts.filter(({ role, state }) => role === 'worker' && state === 'ready');
  if (count >= RESILIENT_COUNT || count + workers.length < RESILIENT_COUNT) return undefined;
  const risk =
    count === 1
      ? 'one manager. If it is cut off for 15 s, Swarm restarts the containers of all other hosts when it returns'
      : 'two managers. If either is down, no command works and no failed node is replaced';
  const names = workers.slice(0, RESILIENT_COUNT - count).map(({ name }) => name);
  return `the Swarm has only ${risk}. Run \`docker node promote ${names.join(' ')}\` on a manager.`;
}
