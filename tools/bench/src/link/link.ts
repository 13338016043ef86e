import { Stage } from '@rollcall/testkit';
import { PROGRAM } from '../cli/cli-cluster.ts';
import type { Part } from '../result.ts';
import { prepareRemoteApp } from './remote-app.ts';

const ROUND_TRIP_MS = 100;

const COMMANDS = [
  { what: '`ps`', words: ['ps'], runs: 3 },
  { what: 'an unchanged deploy', words: ['deploy'], runs: 3 },
  { what: 'a code change', words: ['deploy'], runs: 1, isChange: true },
  {
    what: 'a code change with `--watch 0`',
    words: ['deploy', '--watch', '0'],
    runs: 1,
    isChange: true,
  },
];

/** What the distance to a server costs. */
export const link: Part = {
  name: 'link',
  about:
    `\`rollcall\` manages an app of two nodes through sshd, behind a relay with a round trip of ${ROUND_TRIP_MS} ms. ` +
    'The relay counts sequential round trips, including the SSH login: concurrent requests count once, and computing ' +
    'time does not count. A busy machine still adds polls, and can spread concurrent requests over several rounds, so ' +
    '`ps` and the unchanged deploy are the lowest of three runs. A code change includes the polls during the start, the watch ' +
    'time and the drain, which a faster link does not shorten.',
  run: async ({ quick, log, program = PROGRAM }) => {
    const stage = await Stage.open('bench-link');
    try {
      const app = await prepareRemoteApp(stage);
      log('the first deploy');
      await app.run(program, ['deploy', '--watch', '0', '--ready-limit', '600'], 0);
      const login = await app.logIn(ROUND_TRIP_MS);
      const rows = [['`ssh server true`, for comparison', login.roundTrips, login.seconds.toFixed(1)]];
      for (const { what, words, runs, isChange } of COMMANDS) {
        let best = { roundTrips: Infinity, seconds: 0 };
        for (let run = 0; run < (quick ? 1 : runs); run++) {
          if (isChange) await app.changeCode();
          const cost = await app.run(program, words, ROUND_TRIP_MS);
          log(`${what}: ${cost.roundTrips} round trips, ${cost.seconds.toFixed(1)} s`);
          if (cost.roundTrips < best.roundTrips) best = cost;
        }
        const { roundTrips, seconds } = best;
        rows.push([what, roundTrips, seconds.toFixed(1)]);
      }
      return {
        tables: [{ title: 'Commands over SSH', columns: ['', 'round trips', 's'], rows }],
        plots: [],
      };
    } finally {
      await stage.close();
    }
  },
};
