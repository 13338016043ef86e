import { Cluster } from '@rollcall/testkit';
import { Attempts } from '../attempts.ts';
import { installPeers, otherProxies } from '../peers/install.ts';
import type { Part } from '../result.ts';
import { distantTable } from './distant.ts';
import { startSites } from './sites.ts';
import { slowTable } from './slow.ts';

const FULL = { distant: { megabytes: 10, rounds: 3 }, slowSeconds: 40 };
const QUICK = { distant: { megabytes: 1, rounds: 1 }, slowSeconds: 1 };

/** What distant and slow clients experience with Rollcall and with other reverse proxies. */
export const clients: Part = {
  name: 'clients',
  about:
    'Distant and slow clients, over HTTPS. Each proxy has its own app, which runs in gunicorn with two workers.',
  run: async ({ quick, log }) => {
    const { distant, slowSeconds } = quick ? QUICK : FULL;
    const attempts = new Attempts(log);
    const cluster = await Cluster.open('bench-clients');
    try {
      const peers = await installPeers(cluster.stage, await otherProxies(quick), attempts);
      const sites = await startSites(cluster, peers, attempts);
      const tables = [
        await distantTable(sites, distant, attempts),
        await slowTable(sites, slowSeconds, attempts),
      ];
      return { tables, plots: [], missing: attempts.missing };
    } finally {
      await cluster.close();
    }
  },
};
