import { withTable } from '../../execute/gateway/read.ts';
import type { EngineContainer } from '../../model/engine-container.ts';
import type { Cluster } from '../../state/cluster.ts';
import { conflictText, findConflicts, hostText } from '../../state/gateway/ownership.ts';
import { firstBalancer, gatewayFor } from '../../state/gateway/site.ts';
import { hostsIn } from '../../state/gateway/table.ts';
import { msg, suggest, type Text } from '../../support/message.ts';
import { readEntry } from './entry.ts';

/** Why clients do not reach an app whose own containers may all be healthy. */
export async function gatewayProblems(cluster: Cluster): Promise<{ node: string; problem: Text }[]> {
  const published = firstBalancer(cluster)?.spec.published;
  const found = published && gatewayFor(published, cluster);
  if (!found) return [];
  const [{ table, servers, links }, entry] = await Promise.all([
    withTable(found, cluster),
    readEntry(cluster),
  ]);
  if (table.apps.length === 0) return [];
  const isFromFile = cluster.containers.some(({ spec }) => spec?.isFromFile);
  const repair = isFromFile ? suggest('deploy') : suggest('up');
  const runs = (parts: readonly EngineContainer[]) => parts.some(({ state }) => state === 'running');
  const conflicts = findConflicts(table, entry);
  const known = new Set([...hostsIn(table, cluster.name), ...conflicts.map(({ host }) => host)]);
  return [
    ...(runs(servers) ? [] : [msg`it is not running, so no app gets requests; run ${repair}`]),
    ...(runs(links.filter(({ app }) => app === cluster.name))
      ? []
      : [msg`its link to this app is not running; run ${repair}`]),
    ...conflicts.map((each) => `${conflictText(each)}; remove it from this app's routes`),
    ...entry.hosts
      .filter((host) => !known.has(host))
      .map((host) => msg`${hostText(host)} is not in its table; run ${repair}`),
  ].map((problem) => ({ node: 'gateway', problem }));
}
