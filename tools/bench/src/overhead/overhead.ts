import type { Part } from '../result.ts';
import { footprintTable, measureFootprint } from './footprint.ts';

/** The idle phase lasts one health check interval. Only start times vary enough to need many samples. */
const FULL = { containers: 10, resting: 3, settleSeconds: 15, restSeconds: 30 };
const QUICK = { containers: 1, resting: 1, settleSeconds: 0, restSeconds: 1 };

/** Measures Rollcall's overhead per node. */
export const overhead: Part = {
  name: 'overhead',
  about: 'The overhead of a cluster, per node.',
  run: async ({ quick, log }) => {
    const { containers, ...rest } = quick ? QUICK : FULL;
    log(`${containers} web nodes and as many plain containers`);
    const footprint = await measureFootprint(containers, rest);
    return {
      tables: [footprintTable(footprint, rest)],
      plots: [],
    };
  },
};
