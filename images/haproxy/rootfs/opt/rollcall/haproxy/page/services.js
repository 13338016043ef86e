/** The table with one row per service. A row expands to the service's nodes, routes and settings. */

import {
  chart,
  detailRow,
  element,
  list,
  note,
  number,
  row,
  shortened,
  table,
  toggleButton,
} from './elements.js';
import { matches, matchingRoutes } from './filter.js';
import { filter, isOpen } from './view.js';

const STEP_SECONDS = 10;
const SERVICE_COLUMNS = [
  'Service',
  'Status',
  'Nodes up',
  'Routes',
  'Last 5 min',
  'Req/s',
  '5xx',
  'p50',
  'p95',
];
const NODE_COLUMNS = ['Node', 'Status', 'Address', 'In flight'];

/** Services and nodes that need attention are listed first. */
const LEVELS = ['bad', 'neutral', 'good'];
const byLevel = (a, b) => LEVELS.indexOf(a.status.level) - LEVELS.indexOf(b.status.level);
const badge = ({ text, level }) => element('span', { className: `state ${level}` }, text);

function nodeStatus({ state, up, problem }) {
  if (problem !== undefined) return { text: `unavailable: it ${problem}`, level: 'bad' };
  if (state === 'maint') return { text: 'out of rotation', level: 'neutral' };
  return up ? { text: 'up', level: 'good' } : { text: 'down', level: 'bad' };
}

const countAt = (level, nodes) => nodes.filter(({ status }) => status.level === level).length;

function serviceStatus({ inMaintenance, isClosed }, nodes) {
  if (inMaintenance) return { text: 'maintenance', level: 'neutral' };
  if (isClosed) return { text: 'blocked', level: 'bad' };
  if (nodes.length === 0) return { text: 'no nodes', level: 'bad' };
  if (countAt('good', nodes) === 0) return { text: 'down', level: 'bad' };
  return countAt('bad', nodes) > 0 ? { text: 'degraded', level: 'bad' } : { text: 'healthy', level: 'good' };
}

function routeSummary([first = 'none', ...others]) {
  const more =
    others.length > 0 && element('span', { className: 'quiet' }, ` +${number.format(others.length)} more`);
  return element('span', {}, first, more);
}

function trafficCells(requests) {
  if (!requests) return ['', '0', '0', '–', '–'];
  const { steps, medianMs, p95Ms } = requests;
  // The last step is still being counted.
  const rate = (steps.at(-2)?.requests ?? 0) / STEP_SECONDS;
  const failures = steps.reduce((sum, step) => sum + step.failures, 0);
  return [
    chart(steps),
    number.format(rate),
    element('span', { className: failures > 0 ? 'bad' : '' }, number.format(failures)),
    ...[medianMs, p95Ms].map((ms) => (ms === undefined ? '–' : `${number.format(ms)} ms`)),
  ];
}

function nodeRows({ node, status, address, port, inFlight }, history = []) {
  const key = `node:${node}`;
  const host = address.includes(':') ? `[${address}]` : address;
  const summary = row(toggleButton(key, node), badge(status), `${host}:${port}`, String(inFlight));
  if (!isOpen(key)) return [summary];
  const events = history.toReversed().map(({ at, what, cause }) => {
    const time = element('time', { dateTime: at, className: 'quiet' }, new Date(at).toLocaleTimeString());
    return element('span', {}, time, ` ${what}: ${cause}`);
  });
  return [
    summary,
    detailRow(NODE_COLUMNS.length, events.length > 0 ? list(events) : note('No recent events.')),
  ];
}

/** The items that match the filter, or all of them if the service matched for another reason. */
function narrowed(items, isMatch) {
  const found = items.filter(isMatch);
  return found.length > 0 ? found : items;
}

const isMatchingNode = ({ node, address }) => matches(node) || matches(address);

function details({ service, settings = [], nodes }, routes, stories) {
  const part = (name, items, render) =>
    items.length > 0 &&
    element(
      'div',
      {},
      element('h3', {}, name),
      ...shortened(`${name.toLowerCase()}:${service}`, items, render),
    );
  const nodeTable = (shown) =>
    table(
      NODE_COLUMNS,
      shown.flatMap((node) => nodeRows(node, stories[node.node])),
    );
  return element(
    'div',
    { className: 'parts' },
    part('Nodes', narrowed(nodes, isMatchingNode).toSorted(byLevel), nodeTable),
    part('Routes', routes, list),
    part('Settings', settings, list),
  );
}

function serviceRows(service, { requests, stories }, isMatchingRoute) {
  const { service: name, status, nodes } = service;
  const key = `service:${name}`;
  const routes = narrowed(service.routes, isMatchingRoute);
  const summary = row(
    toggleButton(key, name),
    badge(status),
    `${countAt('good', nodes)} of ${nodes.length}`,
    routeSummary(routes),
    ...trafficCells(requests.find((each) => each.service === name)),
  );
  summary.className = 'service';
  return isOpen(key)
    ? [summary, detailRow(SERVICE_COLUMNS.length, details(service, routes, stories))]
    : [summary];
}

/** Renders the services that match the filter by their name, one of their routes or one of their nodes. */
export function servicesTable(state) {
  const found = matchingRoutes(state.services.flatMap(({ routes }) => routes));
  const isMatchingRoute = (route) => found.has(route);
  const services = state.services
    .map((service) => {
      const nodes = state.servers
        .filter((server) => server.service === service.service)
        .map((server) => ({ ...server, status: nodeStatus(server) }));
      return { ...service, nodes, status: serviceStatus(service, nodes) };
    })
    .filter(
      ({ service, routes, nodes }) =>
        matches(service) || routes.some(isMatchingRoute) || nodes.some(isMatchingNode),
    );
  if (services.length === 0) return note(filter() ? 'No service matches the filter.' : 'No services yet.');
  return table(
    SERVICE_COLUMNS,
    services.toSorted(byLevel).flatMap((service) => serviceRows(service, state, isMatchingRoute)),
  );
}
