import {
  allContainers,
  appLinesSoFar,
  byTime,
  CliError,
  type Cluster,
  displayName,
  earlierLogs,
  type FoundContainer,
  findNode,
  type LogQuery,
  leavingContainers,
  type NamedLine,
  newAppLines,
  nodeNamed,
  nodesWithApp,
  parseSince,
  requireAnyNodes,
  tailOf,
  timedLine,
} from '@rollcall/deploy';
import type { Host } from '../host.ts';
import { clusterOptions, node } from '../options/common-options.ts';
import { flag, single, withoutAlias } from '../options/options.ts';
import type { Output } from '../output/stream.ts';
import { type Color, createPaint } from '../output/text.ts';
import { defineCommand } from './command.ts';
import { openCluster } from './open-cluster.ts';

const DEFAULT_TAIL = 100;
const COLORS: readonly Color[] = ['cyan', 'green', 'magenta', 'yellow', 'blue'];

const options = {
  node: { ...node, description: 'Name of a node or a service, as shown by `rollcall ps`' },
  follow: flag({ description: 'Follow the logs until you press Ctrl-C', alias: 'f' }),
  tail: single<number | 'all'>({
    description: 'Number of lines to show for each node, or all',
    placeholder: 'N',
    alias: 'n',
    defaultText: `${DEFAULT_TAIL}, or all with --since`,
    allowed: 'a number of lines, or all',
    read: (text) => (text === 'all' ? 'all' : /^\d{1,7}$/.test(text) ? Number(text) : undefined),
  }),
  since: single({
    description: 'Show only lines since this time, such as 30m, 2d or 2026-03-01T12:00',
    placeholder: 'TIME',
    allowed: 'a duration such as 30m or 2d, or a time such as 2026-03-01T12:00',
    read: (text) => parseSince(text, Date.now()),
  }),
  current: flag({ description: 'Leave out the logs of removed containers' }),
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
    'The logs of earlier releases and of failed deploys are included, with up to 5,000 lines or 1 MB for each removed ' +
      'container. For --tail, the removed containers of a service count as one node. With --follow or the name of an ' +
      'existing node, they are included only if you pass --since.',
  ],
  options,
  examples: [
    ['Follow the logs of all nodes', 'rollcall logs -f'],
    ['Show the whole log of one node', 'rollcall logs s2 --tail all'],
    ['Show the last two hours of a service, across deploys', 'rollcall logs web --since 2h'],
    ["Process your app's JSON logs", 'rollcall logs --app | jq .msg'],
    ["Show the balancer's warnings", 'rollcall logs ha | grep \'"level":"warn"\''],
  ],
  locks: false,
  async run(values, host) {
    const orchestrator = await openCluster(values, host);
    const found = await requireAnyNodes(await orchestrator.read());
    const { node: name, since = '', tail = since ? 'all' : DEFAULT_TAIL, app } = values;
    const query = { name, since, tail, app };
    const all = [...allContainers(found), ...leavingContainers(found)];
    // A node comes before a service with the same name.
    const named = name === undefined ? undefined : nodeNamed(all, name);
    const containers = named ? [named] : all.filter(({ service }) => name === undefined || service === name);
    // Names are reused, so a node's name means only the existing node unless the user requests a period.
    const isCurrent =
      values.current || (!since && containers.length > 0 && (named !== undefined || values.follow));
    const earlier = isCurrent ? undefined : await earlierLogs(found, query);
    if (name !== undefined && containers.length === 0 && !earlier)
      findNode({ ...found, containers: all }, name);
    const view = { ...query, containers, earlier: earlier ?? [], follow: values.follow };
    await (app ? showApps : showAll)(view, found, host);
  },
});

interface View extends LogQuery {
  readonly containers: readonly FoundContainer[];
  readonly earlier: readonly NamedLine[];
  readonly follow: boolean;
}

/** Existing lines are sorted by time. New lines follow as the engine sends them. */
async function showApps(view: View, { engine }: Cluster, { stdout, signal }: Host): Promise<void> {
  const { containers, earlier, since, tail } = view;
  const nodes = await nodesWithApp(containers, engine);
  if (containers.length > 0 && nodes.length + earlier.length === 0) throw noApp(containers);
  const soFar = await Promise.all(nodes.map((node) => appLinesSoFar(node, engine, since)));
  // The engine's own tail option would also count the lines of other s6 services.
  const last = soFar.flatMap((lines) => tailOf(lines, tail));
  for (const { bytes } of [...earlier, ...last].sort(byTime)) stdout.write(bytes);
  if (!view.follow) return;
  await Promise.all(
    nodes.map(async (node, index) => {
      const after = soFar[index]?.at(-1)?.at ?? since;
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

/** Lines are sorted by the engine's time, which is not shown. Followed ones are interleaved as they arrive. */
async function showAll(view: View, { engine }: Cluster, { stdout, signal }: Host): Promise<void> {
  const { containers, earlier, follow, since, tail } = view;
  const prefixes = linePrefixes([...containers.map(displayName), ...earlier.map(({ name }) => name)], stdout);
  const print = (name: string, text: string) => stdout.write(`${prefixes.get(name)}${text}\n`);
  const read = (use: (name: string, line: string) => void) =>
    Promise.all(
      containers.map(async (container) => {
        for await (const line of engine.logs(container.id, {
          follow,
          since,
          tail,
          signal,
          timestamps: !follow,
        }))
          use(displayName(container), line);
      }),
    );
  const lines = [...earlier];
  if (!follow) await read((name, line) => lines.push({ name, ...timedLine(line) }));
  for (const { name, bytes } of lines.sort(byTime)) print(name, bytes.toString().replace(/\r?\n$/, ''));
  if (follow) await read(print);
}

function linePrefixes(all: readonly string[], stdout: Output): Map<string, string> {
  const names = [...new Set(all)];
  const width = Math.max(...names.map(({ length }) => length));
  const paint = createPaint(stdout);
  const prefix = (name: string, index: number) =>
    `${paint(COLORS[index % COLORS.length] ?? 'cyan', name.padEnd(width))} | `;
  return new Map(names.map((name, index) => [name, names.length > 1 ? prefix(name, index) : '']));
}
