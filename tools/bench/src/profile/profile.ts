import { rounded } from '@rollcall/churn';
import type { Part } from '../result.ts';
import type { Stack } from './cpu-profile.ts';
import { profileChanges, profileStarts } from './profiler.ts';
import { type Kind, largestShares, profileTables } from './tables.ts';
import { isWaiting } from './where.ts';

const FULL = { starts: 10, servers: 10_000, rounds: 10 };
const QUICK = { starts: 1, servers: 10, rounds: 2 };

/** Profiles the two slowest operations. */
export const profile: Part = {
  name: 'profile',
  about:
    'CPU profiles of the slowest operations, sampled by V8 every half millisecond. ' +
    "Time in Node's own code is attributed to the calling function, and time in bundled code to the package that bundles it. " +
    'The [raw figures](benchmarks/profile.json) also list shares below 2% and the slowest functions.',
  summarize: largestShares,
  run: async ({ quick, log }) => {
    const { starts, servers, rounds } = quick ? QUICK : FULL;
    log(`${starts} web nodes start`);
    const start = await profileStarts(starts);
    log(`changes at ${servers} servers, ${rounds} of each kind`);
    const changes = await profileChanges(servers, rounds);
    return {
      tables: [
        ...profileTables({
          title: 'Start of a web node',
          kinds: [start],
          note: `Mean of ${starts} starts, from s6 launching the handler until the handler logs that it has started.`,
        }),
        ...profileTables({
          title: `One change at ${servers} servers`,
          kinds: changes.map((kind) => ({ ...kind, stacks: kind.stacks.filter(isWork) })),
          note: `Mean of ${rounds} changes of each kind, from the new view to HAProxy having applied it, without waiting for HAProxy: ${waits(changes)}.`,
        }),
      ],
      plots: [],
    };
  },
};

const isWork = ({ frames }: Stack) => !isWaiting(frames);

function waits(kinds: readonly Kind[]): string {
  return kinds
    .map(({ name, times, stacks }) => {
      const us = stacks.filter((stack) => !isWork(stack)).reduce((sum, stack) => sum + stack.us, 0);
      return `${rounded(us / 1_000 / times)} ms in a ${name}`;
    })
    .join(', ');
}
