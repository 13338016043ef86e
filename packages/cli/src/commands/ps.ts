import {
  absentClusterAdvice,
  askMonitor,
  clientAddressWarnings,
  joinText,
  withAlerts,
} from '@rollcall/deploy';
import {
  missingProblems,
  plainMemoryProblems,
  readRestarts,
  readRestoreTests,
  withRestarts,
} from '@rollcall/deploy/internal';
import { upgradeWarnings } from '@rollcall/drivers';
import { clusterOptions, json } from '../options/common-options.ts';
import { overviewText } from '../output/overview-text.ts';
import { createPaint } from '../output/text.ts';
import { defineCommand } from './command.ts';
import { openCluster } from './open-cluster.ts';

export const ps = defineCommand({
  usage: 'ps',
  summary: 'Show the balancers, nodes, routes and certificates',
  details: [
    'The CONTAINER column shows the container\'s state, exit code and restarts. "unmanaged" marks a node that was ' +
      'started with `docker run`, and "Compose" one that Docker Compose started.',
    'Each AT column shows how one balancer sees the node: "up" receives requests, "down" fails its health ' +
      'check, "out of rotation" is draining or drained, "unreachable" does not respond to gossip, and "-" is ' +
      'unknown to that balancer.',
    'Long lists of routes and certificates are abbreviated. Use --json to see all of them.',
  ],
  options: { json, ...clusterOptions },
  examples: [
    ['Show the cluster', 'rollcall ps'],
    ['List the node names', "rollcall ps --json | jq -r '.nodes[].node'"],
  ],
  locks: false,
  async run(values, host) {
    const { json: asJson } = values;
    const { stdout, stderr, progress } = host;
    const orchestrator = await openCluster(values, host);
    const found = await orchestrator.read();
    const [observed, monitor, restoreTests, restarts, kills, missing, ...warnings] = await Promise.all([
      orchestrator.status(found),
      askMonitor({}, found, host.clock),
      readRestoreTests(found),
      readRestarts(found),
      plainMemoryProblems(found),
      missingProblems(found),
      clientAddressWarnings(found),
      upgradeWarnings(found, host),
    ]);
    const overview = {
      ...withAlerts(
        withRestarts({ ...observed, problems: [...missing, ...observed.problems, ...kills] }, restarts),
        monitor,
        found,
      ),
      ...(restoreTests.length > 0 && { restoreTests }),
    };
    const { machines, ...report } = overview;
    if (asJson) host.printJson({ ...report, swarm: machines });
    else if (overview.nodes.length + missing.length > 0)
      host.print(overviewText(overview, new Date(), createPaint(stdout), found.engine.host));
    else
      stderr.write(
        host.render(
          joinText([`there is no cluster "${found.name}"`, ...absentClusterAdvice(found), ''], '\n'),
        ),
      );
    for (const warning of warnings.flat()) progress.warn(warning);
  },
});
