import { deepEqual, equal, fail, notEqual, ok } from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { type Before, type Role, type RunningRole, steadyNow } from '@rollcall/handler';
import { InMemoryNode } from './in-memory-node.ts';

/** Enough for every hook on a busy machine. */
const TIMEOUT_MS = 60_000;

type Check = (running: RunningRole, node: InMemoryNode) => Promise<void>;

/** The checks of a running role, by name. */
export function runningRoleChecks(role: Role): Record<string, () => Promise<void>> {
  const whileRunning = (check: Check) => () => run(role, check);
  return {
    'it starts, reports a status before it knows any member, and stops': whileRunning(async (running) =>
      checkStatus(running),
    ),
    'it reports a status when it knows the members': whileRunning(async (running, node) => {
      node.showMembers(running);
      checkStatus(running);
    }),
    'an unchanged view changes nothing': whileRunning(async (running, node) => {
      const state = () => [running.status?.(), node.announced.length, node.queryCount];
      node.showMembers(running);
      const before = state();
      node.showMembers(running);
      deepEqual(state(), before);
    }),
    'it can refresh at any time': whileRunning(async (running, node) => {
      running.refresh?.();
      running.servicesChanged?.([]);
      node.showMembers(running);
      running.refresh?.();
      running.servicesChanged?.([]);
      checkStatus(running);
    }),
    'its drain returns within its timeout when no balancer responds, also when repeated': whileRunning(
      async (running, node) => {
        node.showMembers(running);
        await drainUnanswered(running, node);
        await drainUnanswered(running, node);
      },
    ),
    'its drain returns within its timeout before it knows any member': whileRunning(drainUnanswered),
    'it starts from any status of a previous handler': async () => {
      let last: unknown;
      await run(role, async (running) => {
        last = running.status?.();
      });
      for (const roleStatus of [last, null, {}, [], 'draining'])
        for (const isDraining of [false, true])
          await run(role, async (running) => checkStatus(running), { roleStatus, isDraining });
    },
    'its drain can be canceled': whileRunning(async (running, node) => {
      if (!running.drain) return;
      ok(running.undrain, 'a role with drain() must have undrain()');
      node.showMembers(running);
      await drainUnanswered(running, node);
      if (role.backendTags) equal(node.announced.at(-1)?.state, 'draining', 'a drain must be announced');
      await within('undrain', running.undrain());
      if (role.backendTags)
        notEqual(node.announced.at(-1)?.state, 'draining', 'the end of a drain must be announced');
      checkStatus(running);
    }),
  };
}

async function run(role: Role, check: Check, before?: Before): Promise<void> {
  const node = new InMemoryNode(role, before);
  role.backendTags?.(node.context.config, before);
  const running = await within('start', role.start(node.context));
  try {
    await check(running, node);
  } finally {
    await within('close', running.close?.());
  }
}

/** Runs a drain that times out as soon as the role has sent a query, or after 1 s. */
async function drainUnanswered(running: RunningRole, node: InMemoryNode): Promise<void> {
  const over = new AbortController();
  const budget = { signal: over.signal, deadline: steadyNow() + 1_000 };
  const drained = Promise.resolve(running.drain?.(budget));
  await Promise.race([drained, node.firstQuery, pause(budget.deadline - steadyNow())]);
  over.abort();
  await within('drain', drained);
}

function checkStatus(running: RunningRole): void {
  const status = running.status?.() ?? null;
  equal(typeof JSON.stringify(status), 'string', 'status() must return JSON');
}

async function within<T>(hook: string, task: T | Promise<T>): Promise<T> {
  const timeout = new AbortController();
  const tooLate = pause(TIMEOUT_MS, undefined, { signal: timeout.signal }).then(() =>
    fail(`${hook}() did not return within ${TIMEOUT_MS} ms`),
  );
  tooLate.catch(() => undefined);
  try {
    return await Promise.race([task, tooLate]);
  } finally {
    timeout.abort();
  }
}
