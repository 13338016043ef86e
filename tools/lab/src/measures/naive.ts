import { Cluster, until } from '@rollcall/testkit';
import { naiveBalancer, naiveConfig, naively, naiveNode, serversIn } from '../comparison/naive.ts';
import { hold } from '../errors.ts';

const NODES = ['s1', 's2'];

/** The result of starting an agent whose only seed is down. */
export interface OneSeed {
  readonly exitCode: number;
  readonly lastLine: string;
}

export async function measureOneSeed(): Promise<OneSeed> {
  const cluster = await Cluster.open('lab-one-seed');
  try {
    const { container } = await cluster.web('s1', await naively(['serf', 'agent', '-join', 'ha']));
    const exitCode = await container.waitForExit();
    hold(exitCode !== 0, 'an agent whose only seed is down exits', exitCode);
    const lines = (await container.logs()).trim().split('\n');
    return { exitCode, lastLine: (lines.at(-1) ?? '').replace(/^\W+/, '') };
  } finally {
    await cluster.close();
  }
}

/** The haproxy.cfg that results if two nodes join together and only the latest event is rendered. */
export interface SingleEvents {
  readonly config: string;
}

export async function measureSingleEvents(): Promise<SingleEvents> {
  const cluster = await Cluster.open('lab-single-events');
  try {
    const ha = await cluster.balancer('ha', await naiveBalancer('follow-last-event'));
    const untilAlive = (...names: readonly string[]) =>
      until(`${names.join(', ')} alive for ha`, async () => {
        const { stdout } = await ha.container.exec(['serf', 'members', '-status=alive']);
        return names.every((name) => new RegExp(`^${name} `, 'm').test(stdout));
      });
    await untilAlive('ha');
    await Promise.all(NODES.map(async (name) => cluster.web(name, await naiveNode())));
    await untilAlive('ha', ...NODES);
    // Serf passes joins to its handler after one to three seconds, batched or individually. Either way, the
    // last one wins.
    const config = await until('a server in haproxy.cfg', () => naiveConfig(ha), {
      accept: (text) => serversIn(text).length > 0,
    });
    hold(serversIn(config).length === 1, 'rendered from single events, haproxy.cfg has one server', config);
    return { config };
  } finally {
    await cluster.close();
  }
}
