/** Members supply some of the text on the page, so text is always inserted as text and never as HTML. */

import { isOpen, toggle } from './view.js';

/** How many items a list shows until it is expanded. */
const LIST_LENGTH = 10;
const SVG = 'http://www.w3.org/2000/svg';

export const number = new Intl.NumberFormat('en', { maximumFractionDigits: 1 });

export const timeText = new Intl.DateTimeFormat('en', {
  month: 'short',
  day: 'numeric',
  hour: 'numeric',
  minute: '2-digit',
  hourCycle: 'h23',
}).format;

export const counted = (count, noun) => `${number.format(count)} ${noun}${count === 1 ? '' : 's'}`;

/** Creates an element. Children may be strings; `undefined` and `false` are skipped. */
export function element(tag, properties = {}, ...children) {
  const created = Object.assign(document.createElement(tag), properties);
  created.append(...children.filter((child) => child !== undefined && child !== false));
  return created;
}

export const note = (text) => element('p', { className: 'quiet' }, text);

/** A button that expands or collapses the part of the page with this key. */
export function toggleButton(key, label, className = 'disclosure') {
  const properties = { id: `toggle:${key}`, type: 'button', className, ariaExpanded: String(isOpen(key)) };
  return element('button', { ...properties, onclick: () => toggle(key) }, label);
}

/** Renders the first items with a button that shows the rest, so that a long list cannot bury what follows it. */
export function shortened(key, items, render) {
  if (items.length <= LIST_LENGTH) return [render(items)];
  if (isOpen(key)) return [toggleButton(key, 'Show fewer', 'more'), render(items)];
  const more = toggleButton(key, `Show all ${number.format(items.length)}`, 'more');
  return [render(items.slice(0, LIST_LENGTH)), more];
}

export const list = (items) => element('ul', {}, ...items.map((item) => element('li', {}, item)));

export function table(headings, rows) {
  const head = element('tr', {}, ...headings.map((text) => element('th', { scope: 'col' }, text)));
  return element('table', {}, element('thead', {}, head), element('tbody', {}, ...rows));
}

export const row = (...cells) => element('tr', {}, ...cells.map((cell) => element('td', {}, cell)));

/** A row with one cell that spans all columns, for the details of the row above it. */
export const detailRow = (colSpan, ...children) =>
  element('tr', { className: 'detail' }, element('td', { colSpan }, ...children));

function svgElement(tag, attributes) {
  const created = document.createElementNS(SVG, tag);
  for (const [name, value] of Object.entries(attributes)) created.setAttribute(name, value);
  return created;
}

/** A bar chart of requests in steps of ten seconds, with the failed ones on top. */
export function chart(steps) {
  const most = Math.max(1, ...steps.map(({ requests }) => requests));
  const total = steps.reduce((sum, { requests }) => sum + requests, 0);
  const svg = svgElement('svg', {
    viewBox: `0 0 ${steps.length * 4} 20`,
    preserveAspectRatio: 'none',
    role: 'img',
    'aria-label': `${counted(total, 'request')} in the last five minutes`,
  });
  for (const [index, { requests, failures }] of steps.entries()) {
    const [height, failed] = [requests, failures].map((count) => (count / most) * 20);
    const bar = { x: index * 4, y: 20 - height, width: 3 };
    if (requests > 0) svg.append(svgElement('rect', { ...bar, height }));
    if (failures > 0) svg.append(svgElement('rect', { ...bar, height: failed, class: 'failed' }));
  }
  return svg;
}
