/** A line chart. */
export interface Plot {
  readonly title: string;
  readonly x: Axis;
  readonly y: Axis;
  readonly lines: readonly Line[];
}

export interface Axis {
  /** An empty label on the y axis also hides its tick labels. */
  readonly label: string;
  readonly scale: 'linear' | 'log';
}

export interface Line {
  readonly name: string;
  /** A point that cannot be plotted, such as NaN, breaks the line. The text is a tooltip. */
  readonly points: readonly (readonly [x: number, y: number, text?: string])[];
}

const WIDTH = 960;
const HEIGHT = 340;
const [LEFT, RIGHT, TOP, BOTTOM] = [70, 220, 40, 50];
const COLOURS = ['#2f7d4f', '#c0262d', '#355f9e', '#c07a1f', '#a03a6b', '#666666'];
/** More points than these cannot be distinguished. */
const DOTS_MAX = 50;

/** Renders the plots as one SVG, stacked vertically. */
export function plotSvg(...plots: readonly Plot[]): string {
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${HEIGHT * plots.length}" font-family="sans-serif" font-size="12">`,
    '<rect width="100%" height="100%" fill="#ffffff"/>',
    ...plots.flatMap((plot, index) => [
      `<g transform="translate(0 ${index * HEIGHT})">`,
      ...shapes(plot),
      '</g>',
    ]),
    '</svg>',
    '',
  ].join('\n');
}

function shapes({ title, x, y, lines }: Plot): string[] {
  const fits = ([px, py]: Line['points'][number]) => isOn(x, px) && isOn(y, py);
  const points = lines.flatMap((line) => line.points.filter(fits));
  const across = scaleOf(x, points.map(([px]) => px), LEFT, WIDTH - RIGHT); // biome-ignore format: one axis a line
  const up = scaleOf(y, points.map(([, py]) => py), HEIGHT - BOTTOM, TOP); // biome-ignore format: one axis a line
  return [
    label(LEFT, 18, title, 'start', 14),
    ...across.ticks.flatMap((tick) => [
      rule(across.at(tick), TOP, across.at(tick), HEIGHT - BOTTOM),
      label(across.at(tick), HEIGHT - BOTTOM + 18, numeral(tick), 'middle'),
    ]),
    ...up.ticks.flatMap((tick) => [
      rule(LEFT, up.at(tick), WIDTH - RIGHT, up.at(tick)),
      ...(y.label === '' ? [] : [label(LEFT - 8, up.at(tick) + 4, numeral(tick), 'end')]),
    ]),
    label((LEFT + WIDTH - RIGHT) / 2, HEIGHT - 12, x.label, 'middle'),
    label(LEFT - 8, TOP - 10, y.label, 'end'),
    ...lines.flatMap(({ name, points: own }, index) => {
      const colour = COLOURS[index % COLOURS.length];
      const places = own.map(
        (point) => fits(point) && `${across.at(point[0]).toFixed(1)} ${up.at(point[1]).toFixed(1)}`,
      );
      const path = places
        .map((place, at) => place && `${places[at - 1] ? 'L' : 'M'}${place}`)
        .filter(Boolean);
      const radius = own.length > DOTS_MAX ? 1 : 3;
      return [
        `<path d="${path.join('')}" fill="none" stroke="${colour}" stroke-width="2"/>`,
        ...own
          .filter(fits)
          .map(
            ([px, py, text = `${name}: ${numeral(py)}`]) =>
              `<circle cx="${across.at(px).toFixed(1)}" cy="${up.at(py).toFixed(1)}" r="${radius}" fill="${colour}"><title>${escaped(text)}</title></circle>`,
          ),
        `<rect x="${WIDTH - RIGHT + 14}" y="${TOP + index * 20}" width="10" height="10" fill="${colour}"/>`,
        label(WIDTH - RIGHT + 30, TOP + index * 20 + 9, name),
      ];
    }),
  ];
}

const isOn = (axis: Axis, value: number) => Number.isFinite(value) && (axis.scale === 'linear' || value > 0);

/** @returns the ticks of an axis, and a function that maps a value to its coordinate */
function scaleOf({ scale }: Axis, values: readonly number[], from: number, to: number) {
  const place = scale === 'log' ? Math.log10 : (value: number) => value;
  const ticks = scale === 'log' ? powersAround(values) : stepsAround(values);
  const [first = 0, last = 1] = [ticks[0], ticks.at(-1)];
  const span = place(last) - place(first);
  return { ticks, at: (value: number) => from + ((place(value) - place(first)) / span) * (to - from) };
}

function powersAround(values: readonly number[]): number[] {
  const low = Math.floor(Math.log10(Math.min(...values, values[0] ?? 1)));
  const high = Math.max(low + 1, Math.ceil(Math.log10(Math.max(...values, 0))));
  return Array.from({ length: high - low + 1 }, (_, index) => 10 ** (low + index));
}

/** Returns ticks from zero, in steps of 1, 2 or 5 times a power of ten. */
function stepsAround(values: readonly number[]): number[] {
  const most = Math.max(...values, 1);
  const power = 10 ** Math.floor(Math.log10(most));
  const step = [0.2, 0.5, 1, 2].map((factor) => factor * power).find((each) => most / each <= 6) ?? power;
  return Array.from({ length: Math.ceil(most / step) + 1 }, (_, index) => index * step);
}

const numeral = (value: number) => String(Number(value.toPrecision(6)));

const escaped = (text: string) => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');

const rule = (x1: number, y1: number, x2: number, y2: number) =>
  `<line x1="${x1.toFixed(1)}" y1="${y1.toFixed(1)}" x2="${x2.toFixed(1)}" y2="${y2.toFixed(1)}" stroke="#dddddd"/>`;

const label = (x: number, y: number, text: string, anchor = 'start', size = 12) =>
  `<text x="${x.toFixed(1)}" y="${y.toFixed(1)}" text-anchor="${anchor}" font-size="${size}" fill="#333333">${escaped(text)}</text>`;
