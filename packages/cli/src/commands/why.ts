import {
  allContainers,
  balancerView,
  balancerViews,
  buildHistory,
  CliError,
  type Cluster,
  describeProblem,
  displayName,
  exitsText,
  type FoundContainer,
  findNode,
  type HistoryEvent,
  hasSchedule,
  isLive,
  jobProblems,
  joinText,
  liveBalancers,
  msg,
  nodeNamed,
  notReady,
  outOfMemoryNotes,
  readAllExits,
  readBalancerState,
  readBalancers,
  readStatus,
  readStatuses,
  requireAnyNodes,
  requireCluster,
  type ServiceLine,
  type Statuses,
  serviceLines,
  suggest,
  type Text,
  workerState,
} from '@rollcall/deploy';
import { gatewayProblems } from '@rollcall/deploy/internal';
import { isNodeName } from '@rollcall/membership';
import { clusterOptions, json } from '../options/common-options.ts';
import { required, single } from '../options/options.ts';
import { isAddress, reportOn, reportText, urlOf } from '../output/address-text.ts';
import { routesText } from '../output/overview-text.ts';
import { table } from '../output/text.ts';
import { type CommandHost, defineCommand } from './command.ts';
import { openCluster } from './open-cluster.ts';

const nodeOrUrl = single({
  description: 'Name of a node, or a URL such as https://shop.example.com/cart or /cart',
  allowed: 'a node name or a URL',
  read: (text) => (isNodeName(text) || (isAddress(text) && urlOf(text)) ? text : undefined),
});

export const why = defineCommand({
  usage: 'why <node>',
  summary: "Explain a node's state, or where a URL is routed",
  details: [
    'For a node, the command shows its event history as the balancers and the engine saw it, in UTC, and its ' +
      'current state.',
    "For a URL, it shows the service that receives the request, the settings that apply, the service's nodes " +
      'and its recent failures.',
  ],
  options: { node: required(nodeOrUrl), json, ...clusterOptions },
  examples: [
    ['Find out why s2 receives no requests', 'rollcall why s2'],
    ['Trace a URL', 'rollcall why https://shop.example.com/cart'],
  ],
  locks: false,
  async run(values, host) {
    const { node: named, json: asJson } = values;
    const managed = await (await openCluster(values, host)).read();
    if (isAddress(named)) return await explainUrl(named, await requireCluster(managed), asJson, host);
    const found = await requireAnyNodes(managed);
    const { engine } = found;
    const containers = allContainers(found);
    const balancers = await readBalancers(engine, containers);
    const container = nodeNamed(containers, named);
    const node = container?.node ?? named;
    const created = container && {
      image: container.spec?.image ?? container.imageId,
      life: await engine.life(container.id),
    };
    const story = buildHistory(node, balancers, created);
    if (story.length === 0 && !container && named.includes('.'))
      return await explainUrl(named, found, asJson, host);
    // A node without a history is unknown, so this throws.
    if (story.length === 0) findNode({ ...found, containers }, node);
    const now = await currentState(node, container, balancers, found);
    const service = serviceOf(node, container, balancers);
    if (asJson) host.printJson({ node, service: service ?? null, story, now });
    else host.print(historyText(story, service, now));
  },
});

async function explainUrl(
  address: string,
  found: Cluster,
  asJson: boolean,
  host: CommandHost,
): Promise<void> {
  const [report, problems] = await Promise.all([reportFor(address, found), gatewayProblems(found)]);
  const gateway = problems.map(({ problem }) => problem);
  if (asJson) return host.printJson({ ...report, ...(gateway.length > 0 && { gatewayProblems: gateway }) });
  for (const problem of gateway) host.print(msg`The server's gateway has a problem: ${problem}.\n`);
  host.stdout.write(reportText(report));
}

/** @throws CliError `NODE_DOWN` if no balancer responds */
async function reportFor(address: string, { engine, containers }: Cluster) {
  const balancers = liveBalancers(containers);
  for (const balancer of balancers) {
    const [state, status] = await Promise.all([
      readBalancerState(engine, balancer),
      readStatus(engine, balancer),
    ]);
    if (state) return reportOn(address, state, balancerView(status));
  }
  throw new CliError('NODE_DOWN', 'no balancer reported its routes', {
    advice: msg`Check that a balancer is running. Older balancers do not report routes: run ${suggest('upgrade')}.`,
  });
}

async function currentState(
  node: string,
  container: FoundContainer | undefined,
  balancers: Statuses,
  { engine }: Cluster,
): Promise<Text> {
  if (!container)
    return `${node} has no container in this cluster: it was removed, or it runs on another host`;
  const isPlain = container.role === 'plain';
  if (isPlain && container.state === 'running') return `${node} is running as a plain container`;
  if (isPlain || !isLive(container)) {
    const problem = await describeProblem(engine, container, undefined);
    return msg`${displayName(container)} is not running (${container.state})${problem === undefined ? '' : msg`: ${problem}`}`;
  }
  const own = await readStatuses(engine, [container]);
  const [first] = notReady([container], balancers, own);
  const title = displayName(container);
  const status = own.get(node);
  const isWorker = workerState(status) !== undefined;
  const kills = outOfMemoryNotes(status);
  if (!first) {
    const kind = hasSchedule(container.spec) ? 'a scheduled job' : 'a worker';
    const serving = isWorker ? `is running as ${kind}` : 'is in rotation at every balancer';
    const state = container.role === 'balancer' ? 'is ready' : serving;
    // Balancers keep a node that has a problem if its service has no healthy one.
    const problems = [status?.problem ?? [], jobProblems(status, Date.now()), kills].flat();
    return `${title} ${state}${problems.length > 0 ? `, but ${problems.join('; ')}` : ''}`;
  }
  const more = status
    ? (await readAllExits(engine, container, status)).map(exitsText)
    : [await describeProblem(engine, container, status)].filter((problem) => problem !== undefined);
  const undo =
    status?.phase === 'drained'
      ? [msg`if you drained it, undo that with ${suggest(`drain ${title} --undo`)}`]
      : [];
  return msg`${title} ${isWorker ? 'is not ready' : 'is not in rotation'}: ${joinText([first.why, ...kills, ...more, ...undo], '; ')}`;
}

/** Returns a node's service with its routes; undefined for a balancer or an unknown service. */
function serviceOf(
  node: string,
  container: FoundContainer | undefined,
  balancers: Statuses,
): ServiceLine | undefined {
  const views = balancerViews(balancers);
  const servers = [...views.values()].flatMap((view) => view?.servers ?? []);
  const known = container ?? servers.find((each) => each.node === node);
  return serviceLines(container ? [container] : [], views).find(({ service }) => service === known?.service);
}

function historyText(history: readonly HistoryEvent[], service: ServiceLine | undefined, now: Text): Text {
  const rows = history.map(({ at, by, what, cause }) => [at, by, what, cause]);
  const routes = service ? msg`Service: ${service.service}, ${routesText(service.routes)}\n` : '';
  return msg`${table(['TIME', 'SEEN BY', 'EVENT', 'CAUSE'], rows)}\n${routes}Now: ${now}.\n`;
}
