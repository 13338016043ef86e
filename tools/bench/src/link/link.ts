import { Stage } from '@rollcall/testkit';
import { PROGRAM } from '../cli/cli-cluster.ts';
import { type Goal, goalWithReason, type Part } from '../result.ts';
import { prepareRemoteApp } from './remote-app.ts';

const ROUND_TRIP_MS = 100;

const LOGIN = 'The SSH login comes first, and each later step needs the result of the one before it.';
const POLLS =
  'The count includes the polls during the start, the watch time and the drain, which a faster link does not shorten.';

const COMMANDS = [
  { what: '`ps`', words: ['ps'], goal: 12, runs: 3 },
  { what: 'an unchanged deploy', words: ['deploy'], goal: 15, runs: 3 },
  { what: 'a code change', words: ['deploy'], goal: 100, runs: 1, isChange: true },
  {
    what: 'a code change with `--watch 0`',
    words: ['deploy', '--watch', '0'],
    goal: 100,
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
    '`ps` and the unchanged deploy are the lowest of three runs.',
  run: async ({ quick, log, program = PROGRAM }) => {
    const stage = await Stage.open('bench-link');
    try {
      const app = await prepareRemoteApp(stage);
      log('the first deploy');
      await app.run(program, ['deploy', '--watch', '0', '--ready-limit', '600'], 0);
      const login = await app.logIn(ROUND_TRIP_MS);
      const rows = [['`ssh server true`, for comparison', login.roundTrips, login.seconds.toFixed(1)]];
      const goals: Goal[] = [];
      for (const { what, words, goal, runs, isChange } of COMMANDS) {
        let best = { roundTrips: Infinity, seconds: 0 };
        for (let run = 0; run < (quick ? 1 : runs); run++) {
          if (isChange) await app.changeCode();
          const cost = await app.run(program, words, ROUND_TRIP_MS);
          log(`${what}: ${cost.roundTrips} round trips, ${cost.seconds.toFixed(1)} s`);
          if (cost.roundTrips < best.roundTrips) best = cost;
        }
        const { roundTrips, seconds } = best;
        const result = { goal: `${goal}`, measured: `${roundTrips}`, isMet: roundTrips <= goal };
        rows.push([what, roundTrips, seconds.toFixed(1)]);
        goals.push(goalWithReason({ what: `round trips of ${what}`, ...result }, isChange ? POLLS : LOGIN));
      }
      return {
        tables: [{ title: 'Commands over SSH', columns: ['', 'round trips', 's'], rows }],
        plots: [],
        goals,
      };
    } finally {
      await stage.close();
    }
  },
};
