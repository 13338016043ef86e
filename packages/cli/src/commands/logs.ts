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
  type LogOptions,
  type LogQuery,
  leavingContainers,
  type NamedLine,
  nodeNamed,
  nodesWithApp,
  requireAnyNodes,
  type StdoutLine,
  tailOf,
  timedLine,
} from '@rollcall/deploy';
import { isSelected, timedAppLines } from '@rollcall/deploy/internal';
import type { Host } from '../host.ts';
import { clusterOptions, node, requirePeriod, time } from '../options/common-options.ts';
import { flag, single, withoutAlias } from '../options/options.ts';
import type { Output } from '../output/stream.ts';
import { type Color, createPaint } from '../output/text.ts';
import { defineCommand } from './command.ts';
import { openCluster } from './open-cluster.ts';

const DEFAULT_TAIL = 100;
/** It covers a node's routine lines, so that one request is usually enough. */
const TAIL_MARGIN = 200;
const TAIL_GROWTH = 8;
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
  since: time({ description: 'Show only lines since this time, such as 30m, 2d or 2026-03-01T12:00' }),
  until: time({ description: 'Show only lines before this time' }),
  grep: single({
    description: 'Show only lines that match a regular expression; without capital letters, it ignores case',
    placeholder: 'PATTERN',
    allowed: 'a regular expression, with a backslash before any literal ( [ * + or ?',
    read: parsePattern,
  }),
  timestamps: flag({ description: 'Begin each line with its time in UTC', alias: 't' }),
  gossip: flag({ description: 'Include the routine lines about membership and reloads' }),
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
    ["Find last night's timeouts", 'rollcall logs --since 12h --until 6h --grep timeout --timestamps'],
    ["Process your app's JSON logs", 'rollcall logs --app | jq .msg'],
    ["Show the balancer's warnings", 'rollcall logs ha | grep \'"level":"warn"\''],
  ],
  locks: false,
  async run(values, host) {
    requirePeriod(values);
    if (values.until && values.follow)
      throw new CliError('USAGE', '--until cannot be combined with --follow');
    const orchestrator = await openCluster(values, host);
    const found = await requireAnyNodes(await orchestrator.read());
    const {
      node: name,
      since = '',
      tail = since ? 'all' : DEFAULT_TAIL,
      app,
      until,
      grep,
      timestamps,
    } = values;
    const query = { name, since, until, grep, tail, app, hidesRoutine: !app && !values.gossip };
    const all = [...allContainers(found), ...leavingContainers(found)];
    // A node comes before a service with the same name.
    const named = name === undefined ? undefined : nodeNamed(all, name);
    const containers = named ? [named] : all.filter(({ service }) => name === undefined || service === name);
    // Names are reused, so a node's name means only the existing node unless the user requests a period.
    const isCurrent =
      values.current || (!since && !until && containers.length > 0 && (named !== undefined || values.follow));
    const earlier = isCurrent ? undefined : await earlierLogs(found, query);
    if (name !== undefined && containers.length === 0 && !earlier)
      findNode({ ...found, containers: all }, name);
    const view = { ...query, containers, earlier: earlier ?? [], follow: values.follow, timestamps };
    await (app ? showApps : showAll)(view, found, host);
  },
});

interface View extends LogQuery {
  readonly containers: readonly FoundContainer[];
  readonly earlier: readonly NamedLine[];
  readonly follow: boolean;
  readonly timestamps: boolean;
}

function parsePattern(text: string): RegExp | undefined {
  try {
    return new RegExp(text, text === text.toLowerCase() ? 'i' : '');
  } catch {
    return undefined;
  }
}

const stamp = ({ at }: StdoutLine, { timestamps }: View) => (timestamps ? `${at.slice(0, 23)}Z ` : '');

/** Existing lines are sorted by time. New lines follow as the engine sends them. */
async function showApps(view: View, { engine }: Cluster, { stdout, signal }: Host): Promise<void> {
  const { containers, earlier, since, tail } = view;
  const nodes = await nodesWithApp(containers, engine);
  if (containers.length > 0 && nodes.length + earlier.length === 0) throw noApp(containers);
  const soFar = await Promise.all(nodes.map((node) => appLinesSoFar(node, engine, since)));
  // The engine's own tail option would also count the lines of other s6 services.
  const last = soFar.flatMap((lines) =>
    tailOf(
      lines.filter((line) => isSelected(line, view)),
      tail,
    ),
  );
  const print = (line: StdoutLine) =>
    stdout.write(Buffer.concat([Buffer.from(stamp(line, view)), line.bytes]));
  for (const line of [...earlier, ...last].sort(byTime)) print(line);
  if (!view.follow) return;
  await Promise.all(
    nodes.map(async (node, index) => {
      const after = soFar[index]?.at(-1)?.at ?? since;
      for await (const line of timedAppLines(node, after, engine, signal))
        if (isSelected(line, view)) print(line);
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

/** Lines are sorted by the engine's time. Followed ones are interleaved as they arrive. */
async function showAll(view: View, { engine }: Cluster, { stdout, signal }: Host): Promise<void> {
  const { containers, earlier, follow, since, tail } = view;
  const prefixes = linePrefixes([...containers.map(displayName), ...earlier.map(({ name }) => name)], stdout);
  const print = (line: NamedLine) =>
    stdout.write(
      `${prefixes.get(line.name)}${stamp(line, view)}${String(line.bytes).replace(/\r?\n$/, '')}\n`,
    );
  async function* read(container: FoundContainer, options: LogOptions): AsyncGenerator<NamedLine> {
    for await (const text of engine.logs(container.id, { ...options, signal, timestamps: true }))
      yield { name: displayName(container), ...timedLine(text) };
  }
  /** The engine's tail also counts hidden lines, so it grows until enough lines remain. */
  async function readTail(container: FoundContainer, count: View['tail']) {
    const lines: NamedLine[] = [];
    let [after, received] = [since, 0];
    for await (const line of read(container, { follow: false, since, tail: count })) {
      received++;
      if (line.at > after) after = line.at;
      if (isSelected(line, view)) lines.push(line);
    }
    if (count === 'all' || tail === 'all' || received < count || lines.length >= tail)
      return { container, after, lines: tailOf(lines, tail) };
    return await readTail(container, count * TAIL_GROWTH);
  }
  const count = tail === 'all' || view.until || view.grep ? 'all' : tail + TAIL_MARGIN;
  const existing = await Promise.all(containers.map((container) => readTail(container, count)));
  for (const line of [...earlier, ...existing.flatMap(({ lines }) => lines)].sort(byTime)) print(line);
  await Promise.all(
    (follow ? existing : []).map(async ({ container, after }) => {
      for await (const line of read(container, { follow, since: after, tail: 'all' }))
        if (line.at > after && isSelected(line, view)) print(line);
    }),
  );
}

function linePrefixes(all: readonly string[], stdout: Output): Map<string, string> {
  const names = [...new Set(all)];
  const width = Math.max(...names.map(({ length }) => length));
  const paint = createPaint(stdout);
  const prefix = (name: string, index: number) =>
    `${paint(COLORS[index % COLORS.length] ?? 'cyan', name.padEnd(width))} | `;
  return new Map(names.map((name, index) => [name, names.length > 1 ? prefix(name, index) : '']));
}
