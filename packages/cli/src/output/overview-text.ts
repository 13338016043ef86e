import {
  abbreviate,
  counted,
  DEFAULT_SERVICE,
  displayName,
  INLINE_ITEMS_MAX,
  joinText,
  msg,
  type NodeLine,
  type Overview,
  routesVariable,
  type ServiceLine,
  serverName,
  serviceFlag,
  shortImage,
  suggest,
  type Text,
} from '@rollcall/deploy';
import { certificatesTable, trustNote } from './certificates.ts';
import { routeNotes } from './notes.ts';
import { balancerAddresses } from './result-text.ts';
import { lastRestoreText } from './snapshots-text.ts';
import { age, type Color, FULL_LIST_HINT, list, type Paint, table } from './text.ts';

const NOTHING = '-';

/** What `ps` prints: the balancers, the nodes, and what needs attention. */
export function overviewText(overview: Overview, now: Date, paint: Paint, engineHost?: string): Text {
  const { services, refused } = overview;
  const titles = new Map(
    overview.nodes.map((line) => [line.node, line.container?.sharesNodeName ? line.node : lineTitle(line)]),
  );
  const balancers = overview.nodes.filter(({ role }) => role === 'balancer');
  const nodes = overview.nodes.filter(({ role }) => role === 'backend');
  const groups = isPlain(overview)
    ? [nodesTable(nodes, titles, now, paint)]
    : services.map((service) => {
        const own = nodes.filter((node) => node.service === service.service);
        const hint = own.every(({ container }) => container?.isMemory)
          ? emptyHint(service, own.length > 0)
          : '';
        const title = msg`${paint('cyan', `SERVICE ${service.service}`)}  ${routesText(service.routes)}${service.inMaintenance ? paint('yellow', '  in maintenance') : ''}${hint}`;
        return msg`${title}\n${own.length > 0 ? nodesTable(own, titles, now, paint) : ''}`;
      });
  const others = isPlain(overview) ? [] : nodes.filter(({ service }) => service === null);
  const rejections = refused.map(({ by, name, reason }) => `${name} (at ${by}): ${reason}`);
  const parts = [
    hostsTable(overview, paint),
    containersTable('BALANCER', balancers, now, paint, ['ADDRESSES'], (line) => [
      balancerAddresses(line, overview, serverName(engineHost)) ?? NOTHING,
    ]),
    ...groups,
    others.length > 0 ? `${paint('cyan', 'UNKNOWN SERVICE')}\n${nodesTable(others, titles, now, paint)}` : '',
    plainTable('LEAVING', overview.leaving, now, paint),
    plainTable('PLAIN', overview.plain, now, paint),
    backupsTable(overview, now),
    certificatesTable(overview.hosts, now),
    trustNote(overview, paint),
    ...routeNotes(overview, paint),
    list('Rejected members', rejections, paint),
    list('Problems', problemLines(overview, titles, now), paint),
  ];
  return joinText(
    parts.filter((part) => part !== ''),
    '\n',
  );
}

function problemLines(
  { machines = [], problems }: Overview,
  titles: ReadonlyMap<string, string>,
  now: Date,
): Text[] {
  const ofHosts = machines.flatMap((host) => host.problems.map((problem) => msg`${host.name}: ${problem}`));
  const lines = problems.flatMap(({ node, container, problem, alert }) => {
    if (!alert) return msg`${container ?? titles.get(node) ?? node}: ${problem}`;
    const duration = alert.since ? ` (${age(now.getTime() - Date.parse(alert.since))})` : '';
    const details = [...(alert.kind === 'host' ? ofHosts : []), ...alert.details];
    return [msg`${problem}${duration}`, ...details.map((detail) => msg`  ${detail}`)];
  });
  return problems.some(({ alert }) => alert?.kind === 'host') ? lines : [...ofHosts, ...lines];
}

function backupsTable({ backups = [], restoreTests = [] }: Overview, now: Date): string {
  const rows = backups.map(({ service, succeededAt }) => [
    service,
    succeededAt ? `${age(now.getTime() - Date.parse(succeededAt))} ago` : 'none yet',
    lastRestoreText(
      restoreTests.find(({ job }) => job === service),
      now.getTime(),
    ),
  ]);
  return rows.length > 0 ? table(['BACKUP', 'LAST SUCCESS', 'LAST RESTORE TEST'], rows) : '';
}

/** Whether service headings can be omitted, because the default service receives all requests. */
function isPlain({ services, refusedRoutes }: Overview): boolean {
  const usual = [[], routesVariable.fallback].map(String);
  const isDefault = ({ service, routes, inMaintenance }: ServiceLine) =>
    service === DEFAULT_SERVICE &&
    !inMaintenance &&
    Object.values(routes).every((each) => usual.includes(String(each ?? [])));
  return refusedRoutes.length === 0 && services.every(isDefault);
}

/** Suggests commands for a service without nodes, which only a placeholder or a balancer still knows. */
function emptyHint({ service }: ServiceLine, hasPlaceholder: boolean): Text {
  const another = hasPlaceholder ? msg`${suggest(`scale 1${serviceFlag(service)}`)} starts one, ` : '';
  const gone = msg`${suggest(`down --service ${service}`)} removes the service`;
  return msg`  (no nodes: ${another}${gone})`;
}

/** The routes of a service: once when all balancers agree, else for each of them. */
export function routesText(routes: ServiceLine['routes']): Text {
  const lists = Object.values(routes);
  if (lists.length === 0) return 'no balancer is running';
  const known = lists.flatMap((each) => (each ? [new Set(each)] : []));
  const isShared = (route: string) => known.every((each) => each.has(route));
  // Routes that another balancer lacks come first, so that they are not cut off.
  const describe = (own: readonly string[] | null | undefined) =>
    own
      ? abbreviate([...own.filter((route) => !isShared(route)), ...own.filter(isShared)]) || 'no route'
      : 'unknown';
  const isAgreed = known.length === 0 || lists.every((each) => each?.every(isShared));
  const text = isAgreed
    ? describe(lists[0])
    : Object.entries(routes)
        .map(([balancer, own]) => `at ${balancer}: ${describe(own)}`)
        .join('; ');
  return known.some(({ size }) => size > INLINE_ITEMS_MAX) ? msg`${text} ${FULL_LIST_HINT}` : text;
}

function nodesTable(
  nodes: readonly NodeLine[],
  titles: ReadonlyMap<string, string>,
  now: Date,
  paint: Paint,
): string {
  const balancers = [...new Set(nodes.flatMap(({ seenBy }) => Object.keys(seenBy)))];
  const hasReleases = nodes.some(({ container }) => container?.release !== undefined);
  const headings = [
    ...(hasReleases ? ['RELEASE'] : []),
    ...balancers.map((balancer) => `AT ${titles.get(balancer)}`),
  ];
  return containersTable('NODE', nodes, now, paint, headings, (line) => [
    ...(hasReleases ? [releaseCell(line)] : []),
    ...balancers.map((balancer) => serverCell(line.seenBy[balancer], paint)),
  ]);
}

function plainTable(kind: string, plain: Overview['plain'], now: Date, paint: Paint): string {
  if (!plain?.length) return '';
  const lines = plain.map((line) => ({ ...line, phase: null }));
  return containersTable(kind, lines, now, paint, ['RELEASE', 'SERVICE'], (line) => [
    releaseCell(line),
    line.service,
  ]);
}

function hostsTable({ machines }: Overview, paint: Paint): string {
  if (!machines) return '';
  return table(
    ['HOST', 'STATE', 'ADDRESS', 'DOCKER'],
    machines.map(({ name, state, isManager, address, engineVersion }) => [
      name,
      paint(state === 'ready' ? 'green' : 'yellow', isManager ? `${state}, manager` : state),
      address,
      engineVersion,
    ]),
  );
}

/** The columns that all containers have, followed by those of their kind. */
function containersTable<Line extends Pick<NodeLine, 'node' | 'container' | 'phase'>>(
  kind: string,
  lines: readonly Line[],
  now: Date,
  paint: Paint,
  headings: readonly string[],
  cells: (line: Line) => string[],
): string {
  const hasHosts = lines.some(({ container }) => container?.host !== undefined);
  return table(
    [kind, 'CONTAINER', 'IMAGE', 'AGE', ...(hasHosts ? ['HOST'] : []), ...headings],
    lines.map((line) => [
      ...containerCells(line, now, paint),
      ...(hasHosts ? [line.container?.host ?? NOTHING] : []),
      ...cells(line),
    ]),
  );
}

function releaseCell({ container }: Pick<NodeLine, 'container'>): string {
  return String(container?.release ?? NOTHING);
}

function containerCells(
  line: Pick<NodeLine, 'node' | 'container' | 'phase'>,
  now: Date,
  paint: Paint,
): string[] {
  const { node, container, phase } = line;
  if (!container) return [node, 'not on this engine', NOTHING, NOTHING];
  const { state, exitCode, restarts, image, createdAt, app, isByHand, compose, isMemory } = container;
  const title = lineTitle(line);
  const details = [
    `${state}${exitCode === null ? '' : ` (${exitCode})`}`,
    ...(phase === null || phase === 'running' ? [] : [phase]),
    ...(restarts ? [counted(restarts, 'restart')] : []),
    ...(compose ? ['Compose'] : isByHand ? ['unmanaged'] : []),
  ];
  const color: Color = state === 'running' ? 'green' : exitCode === 0 || isMemory ? 'gray' : 'red';
  return [
    // Logs and HAProxy's stats page identify a running node by its node name.
    title === node || phase === null ? title : `${title} (${node})`,
    paint(color, isMemory ? 'placeholder' : details.join(', ')),
    app === null ? shortImage(image) : `${image} for ${app}`,
    age(now.getTime() - Date.parse(createdAt)),
  ];
}

function lineTitle({ node, container }: Pick<NodeLine, 'node' | 'container'>): string {
  if (container?.sharesNodeName) return container.name;
  return container ? displayName({ node, ...container }) : node;
}

function serverCell(server: NodeLine['seenBy'][string] | undefined, paint: Paint): string {
  if (!server) return NOTHING;
  const { state, up, inFlight, suspect } = server;
  const isServing = state === 'ready' && up;
  const words = [
    state === 'ready' ? (up ? 'up' : 'down') : 'out of rotation',
    ...(suspect ? ['unreachable'] : []),
    ...(inFlight > 0 ? [`${inFlight} in flight`] : []),
  ];
  return paint(isServing && !suspect ? 'green' : 'yellow', words.join(', '));
}
