/** Polls the balancer's state and renders the dashboard. */

import { counted, list, note, row, shortened, table } from './elements.js';
import { matches, matchesHost } from './filter.js';
import { servicesTable } from './services.js';
import { filter, onChange, setFilter } from './view.js';

const POLL_INTERVAL_MS = 2000;
const HOUR_MS = 3_600_000;

const select = (selector) => document.querySelector(selector);

/** A removed node remains a member until the cluster notices. If its address is already reused, nothing needs fixing. */
function withoutRemovedNodes(state) {
  const exists = ({ isAddressReused }) => !isAddressReused;
  return { ...state, servers: state.servers.filter(exists), refused: state.refused.filter(exists) };
}

function listProblems({ refused, refusedClaims, templateProblem, redirectProblem, https, services }) {
  return [
    ...(templateProblem ? [`The template is not in use: ${templateProblem}`] : []),
    ...(redirectProblem ? [redirectProblem] : []),
    ...(https?.problem ? [https.problem] : []),
    ...services.flatMap(({ service, refusedSettings = [] }) =>
      refusedSettings.map(({ setting, reason }) => `${service}: the setting ${setting} ${reason}`),
    ),
    ...refused.map(({ name, reason }) => `${name} was rejected: ${reason}`),
    ...refusedClaims.map(({ service, route, reason }) => `${service}: the route ${route} ${reason}`),
    ...(https?.hosts ?? []).flatMap(({ host, problem }) =>
      problem ? [problem.startsWith(host) ? problem : `${host}: ${problem}`] : [],
    ),
  ];
}

const expiry = ({ certificate }) => (certificate ? Date.parse(certificate.expiresAt) : 0);

function timeLeft(expiresAt) {
  const hours = Math.floor((expiresAt - Date.now()) / HOUR_MS);
  if (hours < 0) return 'expired';
  return hours < 48 ? counted(hours, 'hour') : counted(Math.floor(hours / 24), 'day');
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
  document.title = `${node} – Rollcall`;
  select('#balancer').textContent = node;
  select('#services').replaceChildren(servicesTable(state));

  const problems = listProblems(state);
  Object.assign(select('#problem-count'), {
    hidden: problems.length === 0,
    textContent: counted(problems.length, 'problem'),
  });
  renderSection('problems', problems, problems.filter(matches), list);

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

select('#filter').value = filter();
select('#filter').addEventListener('input', ({ target }) => setFilter(target.value));
onChange(() => state && render(state));
poll();
