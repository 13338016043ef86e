import type { Role } from '@rollcall/handler';
import { descriptionChecks } from './description.ts';
import { runningRoleChecks } from './running-role.ts';

/** A test case. `check` rejects if the role does not conform. */
export interface Case {
  readonly name: string;
  readonly check: () => Promise<void>;
}

/**
 * Returns the checks that every role must pass. They validate its definition and run it on an in-memory node,
 * which needs no Serf agent, no s6 and only loopback networking. They work with any test runner:
 *
 * ```ts
 * for (const { name, check } of conformance(role)) test(name, check);
 * ```
 *
 * A check normally takes up to two seconds. Each hook of the role times out after 60 s.
 */
export function conformance(role: Role): readonly Case[] {
  const checks = { ...descriptionChecks(role), ...runningRoleChecks(role) };
  return Object.entries(checks).map(([name, check]) => ({ name, check }));
}
