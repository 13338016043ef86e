import { appLinesSoFar, newAppLines, nodesWithApp } from '../cluster/app-lines.ts';
import { allContainers, type Cluster } from '../cluster/cluster.ts';
import { findNode, nodeNamed } from '../cluster/lookup.ts';
import { requireAnyNodes } from '../cluster/unmanaged.ts';
import type { Orchestrator } from '../deploy/orchestrator.ts';
import type { Host } from '../host.ts';
import { displayName, type FoundContainer } from '../model/container.ts';
import { CliError } from '../model/errors.ts';
import type { Output } from '../output/stream.ts';
import { type Color, createPaint } from '../output/text.ts';
import { openCluster } from './open-cluster.ts';
import { clusterOptions, node } from './options/common-options.ts';
import { flag, single, type ValuesOf, withoutAlias } from './options/options.ts';
import { defineCommand } from './parser/command.ts';

const DEFAULT_TAIL = 100;
const COLORS: readonly Color[] = ['cyan', 'green', 'magenta', 'yellow', 'blue'];

const options = {
  node: { ...node, description: 'Name of a node or a service, as shown by `rollcall ps`' },
  follow: flag({ description: 'Follow the logs until you press Ctrl-C', alias: 'f' }),
  tail: single<number | 'all', number>({
    description: 'Number of lines to show for each node, or all',
    placeholder: 'N',
    alias: 'n',
    fallback: DEFAULT_TAIL,
    allowed: 'a number of lines, or all',
    read: (text) => (text === 'all' ? 'all' : /^\d{1,7}$/.test(text) ? Number(text) : undefined),
  }),
  app: flag({ description: "Show only the app's output, unmodified" }),
  ...clusterOptions,
  // -f is short for --follow, as in `docker logs`.
  file: withoutAlias(clusterOptions.file),
};

export const logs = defineCommand({
  usage: 'logs [node]',
  summary: 'Show the logs of a node, a service or the whole cluster',
  details: [
    "Lines of several nodes are merged by time and prefixed with the node name. Rollcall's own lines are " +
      "JSON, and those of other s6 services start with the service name. Use --app to see only your app's " +
      'output, without a prefix.',
  ],
  options,
  examples: [
    ['Follow the logs of all nodes', 'rollcall logs -f'],
    ['Show the whole log of one node', 'rollcall logs s2 --tail all'],
    ["Process your app's JSON logs", 'rollcall logs --app | jq .msg'],
    ["Show the balancer's warnings", 'rollcall logs ha | grep \'"level":"warn"\''],
  ],
  locks: false,
  async run(values, host) {
    const orchestrator = await openCluster(values, host);
    const found = await requireAnyNodes(await orchestrator.read());
    const containers =
      values.node === undefined ? allContainers(found) : selectContainers(found, values.node);
    if (values.app) await showApps(found, containers, values, host);
    else await (values.follow ? follow : show)(orchestrator, containers, values, host);
  },
});

/** A node comes before a service with the same name. @throws CliError `NODE_UNKNOWN` */
function selectContainers(cluster: Cluster, name: string): FoundContainer[] {
  const containers = allContainers(cluster);
  const ofService = nodeNamed(containers, name) ? [] : containers.filter(({ service }) => service === name);
  return ofService.length > 0 ? ofService : [findNode({ ...cluster, containers }, name)];
}

type Values = ValuesOf<typeof options>;

/** Existing lines are sorted by time. New lines follow as the engine sends them. */
async function showApps(
  { engine }: Cluster,
  containers: readonly FoundContainer[],
  { tail, follow: isFollowed }: Values,
  { stdout, signal }: Host,
): Promise<void> {
  const nodes = await nodesWithApp(containers, engine);
  if (nodes.length === 0) throw noApp(containers);
  const soFar = await Promise.all(nodes.map((node) => appLinesSoFar(node, engine)));
  // The engine's own tail option would also count the lines of other s6 services.
  const last = soFar.flatMap((lines) =>
    tail === 'all' ? lines : lines.slice(Math.max(0, lines.length - tail)),
  );
  for (const { bytes } of last.sort(byTime)) stdout.write(bytes);
  if (!isFollowed) return;
  await Promise.all(
    nodes.map(async (node, index) => {
      const after = soFar[index]?.at(-1)?.at ?? '';
      for await (const line of newAppLines(node, after, engine, signal)) stdout.write(line);
    }),
  );
}

function noApp(containers: readonly FoundContainer[]): CliError {
  const names = containers.map(({ node }) => node).join(', ');
  const apps = containers.flatMap(({ spec }) => spec?.app?.name ?? []);
  return new CliError('USAGE', `there is no app in ${names}`, {
    advice: apps.map((app) => `\`docker logs ${app}\` shows the log of the container that you added.`),
  });
}

const byTime = (a: { readonly at: string }, b: { readonly at: string }) =>
  a.at < b.at ? -1 : a.at > b.at ? 1 : 0;

/** Each node's lines are in order, but lines of different nodes are interleaved as they arrive. */
async function follow(
  orchestrator: Orchestrator,
  containers: readonly FoundContainer[],
  { tail }: Values,
  { stdout, signal }: Host,
): Promise<void> {
  await Promise.all(
    containers.map(async (container, index) => {
      const prefix = linePrefix(container, index, containers, stdout);
      for await (const line of orchestrator.logs(container, { follow: true, tail, signal })) {
        stdout.write(`${prefix}${line}\n`);
      }
    }),
  );
}

/** Lines of several nodes are sorted by the engine's time, which is not shown. */
async function show(
  orchestrator: Orchestrator,
  containers: readonly FoundContainer[],
  { tail }: Values,
  { stdout }: Host,
): Promise<void> {
  const perNode = await Promise.all(containers.map((each) => timedLines(orchestrator, each, tail)));
  const merged = containers.flatMap((container, index) => {
    const prefix = linePrefix(container, index, containers, stdout);
    return (perNode[index] ?? []).map(({ at, text }) => ({ at, text: `${prefix}${text}\n` }));
  });
  merged.sort(byTime);
  for (const { text } of merged) stdout.write(text);
}

async function timedLines(orchestrator: Orchestrator, container: FoundContainer, tail: Values['tail']) {
  const lines: { at: string; text: string }[] = [];
  for await (const line of orchestrator.logs(container, { follow: false, tail, timestamps: true })) {
    const space = line.indexOf(' ');
    // Timestamps are in UTC with nine decimal places, so they sort as strings.
    lines.push({ at: line.slice(0, space), text: line.slice(space + 1) });
  }
  return lines;
}

function linePrefix(
  container: FoundContainer,
  index: number,
  containers: readonly FoundContainer[],
  stdout: Output,
): string {
  if (containers.length === 1) return '';
  const width = Math.max(...containers.map((each) => displayName(each).length));
  const color = COLORS[index % COLORS.length] ?? 'cyan';
  return `${createPaint(stdout)(color, displayName(container).padEnd(width))} | `;
}
