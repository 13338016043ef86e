/** Polls the states of the balancer and the monitor, and renders the dashboard. */

import { otherServices, othersTable } from './app.js';
import { counted, list, note, row, shortened, table } from './elements.js';
import { matches, matchesHost } from './filter.js';
import { pollHistory, renderHistory } from './history.js';
import { servicesTable } from './services.js';
import { filter, onChange, setFilter } from './view.js';

const POLL_INTERVAL_MS = 2000;
const MINUTE_MS = 60_000;

const select = (selector) => document.querySelector(selector);

/** A removed node remains a member until the cluster notices. If its address is already reused, nothing needs fixing. */
function withoutRemovedNodes(state) {
  const exists = ({ isAddressReused }) => !isAddressReused;
  return { ...state, servers: state.servers.filter(exists), refused: state.refused.filter(exists) };
}

function listProblems({ refused, refusedClaims, templateProblem, redirectProblem, https, services }) {
  const hosts = (https?.hosts ?? []).filter(({ problem }) => problem);
  // The balancer knows more about its own certificates.
  const isKnown = ({ kind, subject }) => kind === 'certificate' && hosts.some(({ host }) => host === subject);
  return [
    ...(monitor?.error ? ['The monitor is not responding, so no notifications are sent.'] : []),
    ...(monitor?.problems ?? []).filter((each) => !isKnown(each)).map(({ text }) => text),
    ...(templateProblem ? [`The template is not in use: ${templateProblem}`] : []),
    ...(redirectProblem ? [redirectProblem] : []),
    ...(https?.problem ? [https.problem] : []),
    ...services.flatMap(({ service, refusedSettings = [] }) =>
      refusedSettings.map(({ setting, reason }) => `${service}: the setting ${setting} ${reason}`),
    ),
    ...refused.map(({ name, reason }) => `${name} was rejected: ${reason}`),
    ...refusedClaims.map(({ service, route, reason }) => `${service}: the route ${route} ${reason}`),
    ...hosts.map(({ host, problem }) => (problem.startsWith(host) ? problem : `${host}: ${problem}`)),
  ];
}

const expiry = ({ certificate }) => (certificate ? Date.parse(certificate.expiresAt) : 0);

function duration(ms) {
  const minutes = Math.max(0, Math.floor(ms / MINUTE_MS));
  const hours = Math.floor(minutes / 60);
  if (hours === 0) return counted(minutes, 'minute');
  return hours < 48 ? counted(hours, 'hour') : counted(Math.floor(hours / 24), 'day');
}

const timeLeft = (expiresAt) => (expiresAt < Date.now() ? 'expired' : duration(expiresAt - Date.now()));

/** The age is text from here on, so that the page is rendered again when it changes. */
function withAge({ service, succeededAt }) {
  return { service, age: succeededAt ? `${duration(Date.now() - succeededAt)} ago` : 'none yet' };
}

function backupsTable(backups) {
  const rows = backups.map(({ service, age }) => row(service, age));
  return table(['Backup', 'Last success'], rows);
}

function certificatesTable(hosts) {
  const rows = hosts.map((each) =>
    each.certificate
      ? row(each.host, each.certificate.issuer, timeLeft(expiry(each)))
      : row(each.host, 'not issued yet', '–'),
  );
  return table(['Host', 'Issuer', 'Expires in'], rows);
}

/** Shows a section's items that match the filter, or hides the section if it has no items at all. */
function renderSection(id, all, matching, renderItems) {
  select(`#${id}`).hidden = all.length === 0;
  const content =
    matching.length > 0 ? shortened(id, matching, renderItems) : [note('Nothing matches the filter.')];
  select(`#${id} div`).replaceChildren(...content);
}

function render(state) {
  const { node, https } = state;
  const focused = document.activeElement?.id;
  document.title = `${app.name ?? node} – Rollcall`;
  select('#app').textContent = app.name ?? 'Rollcall';
  select('#balancer').textContent = app.release ? `release ${app.release}, ${node}` : node;
  select('#no-monitor').hidden = monitor !== null;
  select('#services').replaceChildren(servicesTable(state));

  const problems = listProblems(state);
  Object.assign(select('#problem-count'), {
    hidden: problems.length === 0,
    textContent: counted(problems.length, 'problem'),
  });
  renderSection('problems', problems, problems.filter(matches), list);

  const others = otherServices(app);
  renderSection(
    'others',
    others,
    others.filter(({ service }) => matches(service)),
    (shown) => othersTable(shown, app, monitor),
  );

  const backups = monitor?.backups ?? [];
  const matching = backups.filter(({ service }) => matches(service));
  renderSection('backups', backups, matching, backupsTable);

  // Missing certificates come first, followed by those that expire soonest.
  const hosts = (https?.hosts ?? []).toSorted((a, b) => expiry(a) - expiry(b));
  renderSection(
    'certificates',
    hosts,
    hosts.filter(({ host }) => matchesHost(host)),
    certificatesTable,
  );

  // The focused button has been replaced by a new one with the same ID.
  if (focused) document.getElementById(focused)?.focus({ preventScroll: true });
}

function totals({ services, servers, reloads }) {
  return [
    counted(services.length, 'service'),
    counted(servers.length, 'node'),
    counted(reloads.count, 'reload'),
  ].join(', ');
}

let state;
let stateText;
/** Its status or `{ error }`; null if the cluster has no monitor. */
let monitor;
let app = { members: [] };

async function poll() {
  try {
    const response = await fetch('/rollcall/state');
    if (!response.ok) throw new Error(`status ${response.status}`);
    const text = await response.text();
    if (text !== stateText) {
      state = withoutRemovedNodes(JSON.parse(text));
      select('#now').textContent = totals(state);
      render(state);
    }
    stateText = text;
  } catch {
    select('#now').textContent = 'The balancer is not responding. The data below may be out of date.';
    stateText = undefined;
  }
  setTimeout(poll, POLL_INTERVAL_MS);
}

/** This has its own loop, so that a monitor that hangs does not delay the rest of the page. */
async function pollMonitor() {
  try {
    const status = await (await fetch('/rollcall/monitor')).json();
    const before = JSON.stringify([monitor, app]);
    app = await (await fetch('/rollcall/app')).json();
    monitor = status && { ...status, backups: status.backups?.map(withAge) };
    if (state && JSON.stringify([monitor, app]) !== before) render(state);
  } catch {
    // The other loop reports a balancer that does not respond.
  }
  setTimeout(pollMonitor, POLL_INTERVAL_MS);
}

select('#filter').value = filter();
select('#filter').addEventListener('input', ({ target }) => setFilter(target.value));
onChange(() => {
  if (state) render(state);
  renderHistory();
});
poll();
pollMonitor();
pollHistory();
