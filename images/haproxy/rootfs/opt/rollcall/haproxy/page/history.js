/** Draws the charts, and lists the paths and events of a period. */

import { element, note, number, row, shortened, table, timeText } from './elements.js';
import { matches } from './filter.js';

const REFRESH_MS = 60_000;
const HOUR_MS = 3_600_000;
/** These are legible on both backgrounds. A chart shows the lines with the highest peaks. */
const COLORS = ['#2f81f7', '#e8710a', '#2da44e', '#bf4b8a', '#8b6fe0'];

const [hours, charts, findings] = ['hours', 'charts', 'findings'].map((id) => document.getElementById(id));

let history;
let plots = [];
let timer;

const peak = ({ values }) => Math.max(0, ...values);

function drawReleases({ ctx, bbox, valToPos }, color) {
  ctx.save();
  Object.assign(ctx, { fillStyle: color, textAlign: 'right', textBaseline: 'top' });
  let lastX = bbox.left;
  for (const { at, release } of history.events.filter((each) => each.release)) {
    const x = valToPos(at, 'x', true);
    ctx.fillRect(x, bbox.top, 1, bbox.height);
    if (x - lastX > ctx.measureText(` r${release} `).width) ctx.fillText(`r${release} `, x, bbox.top);
    lastX = x;
  }
  ctx.restore();
}

function plot(figure, all) {
  // The filter may also be a host or a URL, which no line has.
  const matching = all.filter(({ label }) => matches(label));
  const lines = (matching.length > 0 ? matching : all)
    .toSorted((a, b) => peak(b) - peak(a))
    .slice(0, COLORS.length);
  const { color, borderColor } = getComputedStyle(figure);
  const axis = { stroke: color, grid: { stroke: borderColor, width: 1 }, ticks: { show: false } };
  // It starts with the first record, so that a young app fills the width.
  const first = Math.min(
    ...history.hosts.map(({ cpuPercent }) => cpuPercent.findIndex((each) => each !== null)),
  );
  const times = history.hosts[0].cpuPercent.map((_, index) => history.since + (index + 0.5) * history.stepMs);
  const options = {
    width: figure.clientWidth,
    height: 150,
    ms: 1,
    axes: [{ ...axis, size: 40, space: 70 }, axis],
    cursor: { drag: { x: false } },
    scales: {
      x: { range: [history.since + first * history.stepMs, history.until] },
      y: { range: (_plot, _min, max) => [0, (max || 1) * 1.2] },
    },
    series: [
      {},
      ...lines.map((line, index) => ({
        label: line.label,
        stroke: COLORS[index],
        width: 2,
        points: { show: true, size: 3 },
        value: (_plot, value, _series, at) =>
          at === null ? `peak ${number.format(peak(line))}` : value === null ? '–' : number.format(value),
      })),
    ],
    hooks: { draw: [(drawn) => drawReleases(drawn, color)] },
  };
  return new window.uPlot(options, [times, ...lines.map(({ values }) => values)], figure);
}

function chartLines({ services, nodes, hosts, stepMs }) {
  const lines = (rows, key) =>
    rows.map(({ service, node, [key]: values }) => ({
      label: [service, node ?? []].flat().join(' '),
      values,
    }));
  const step = stepMs % HOUR_MS ? `${stepMs / 60_000} min` : `${stepMs / HOUR_MS} h`;
  return {
    [`Requests per ${step}`]: lines(services, 'requests'),
    [`Errors per ${step}`]: lines(services, 'errors'),
    '95th percentile, ms': lines(services, 'p95Ms'),
    'CPU, % of a core': lines(nodes, 'cpuPercent'),
    'Memory, MiB': lines(nodes, 'memoryMib'),
    'Server, % used': hosts.flatMap(({ host, cpuPercent: CPU, memoryPercent: memory, diskPercent: disk }) =>
      Object.entries({ CPU, memory, disk }).map(([name, values]) => ({
        label: `${name} ${host}`.trim(),
        values,
      })),
    ),
  };
}

function part(headings, items, cells) {
  const render = (shown) =>
    table(
      headings,
      shown.map((each) => row(...cells(each))),
    );
  return items.length > 0 ? element('div', {}, ...shortened(headings[0], items, render)) : '';
}

export function renderHistory() {
  if (!history) return;
  const { slowPaths, failingPaths, events, hosts, silentBalancers } = history;
  const focused = document.activeElement?.id;
  const all =
    hosts.length > 0 ? Object.entries(chartLines(history)).filter(([, lines]) => lines.length > 0) : [];
  const figures = all.map(([title]) => element('figure', {}, element('figcaption', {}, title)));
  // Otherwise, the page would scroll while the charts are empty.
  charts.style.minHeight = `${charts.offsetHeight}px`;
  for (const each of plots) each.destroy();
  charts.replaceChildren(
    ...(figures.length > 0 ? figures : [note('Nothing was recorded in this period yet.')]),
  );
  plots = all.map(([, lines], index) => plot(figures[index], lines));
  requestAnimationFrame(() => charts.style.removeProperty('min-height'));
  findings.replaceChildren(
    ...silentBalancers.map((name) => note(`The history of ${name} is missing.`)),
    part(['Slowest paths', 'Slow requests', 'Average'], slowPaths, ({ service, path, slow, totalMs }) => [
      `${service} ${path}`,
      number.format(slow),
      `${number.format(Math.round(totalMs / slow))} ms`,
    ]),
    part(['Failing paths', 'Errors'], failingPaths, ({ service, path, errors }) => [
      `${service} ${path}`,
      number.format(errors),
    ]),
    part(['Time', 'Event'], events.toReversed(), ({ at, text }) => [timeText(at), text]),
  );
  if (focused) document.getElementById(focused)?.focus({ preventScroll: true });
}

export async function pollHistory() {
  const { value } = hours;
  clearTimeout(timer);
  timer = setTimeout(pollHistory, REFRESH_MS);
  if (history && document.hidden) return;
  const found = await fetch(`/rollcall/history?since=${Date.now() - value * HOUR_MS}`)
    .then((response) => response.json())
    .catch(() => undefined);
  if (value !== hours.value) return;
  history = found;
  if (found) return renderHistory();
  charts.replaceChildren(note('The history cannot be read.'));
  findings.replaceChildren();
}

hours.addEventListener('change', pollHistory);
window.addEventListener('resize', renderHistory);
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', renderHistory);
