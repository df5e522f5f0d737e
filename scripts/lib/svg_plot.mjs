// Draws bar charts and line charts as SVG text. The output has no scripts, fonts or external references. It has its
// own white background, so it is readable on light and dark pages.
//
//   writeFileSync('plot.svg', svg([
//     barChart({ title: 'Throughput', unit: 'messages/s', labels: ['1:1'], series: [{ name: 'a', values: [5] }] }),
//     lineChart({ title: 'Latency', x: { label: 'rate' }, y: { label: 'ms' }, series: [{ name: 'p99', points }] }),
//   ]));

/** @typedef {{ title: string, body: string }} Chart One panel of a plot. Pass it to `svg`. */
/** @typedef {{ label: string, log?: boolean }} Axis A linear axis includes 0. A log axis needs positive values. */
/** @typedef {{ ticks: number[], at: (value: number) => number }} Scale `at` returns a position in pixels. */

const WIDTH = 440;
const HEIGHT = 300;
const [LEFT, RIGHT, TOP, BOTTOM] = [64, WIDTH - 24, 56, HEIGHT - 48];
// The palette of Okabe and Ito, which readers with color blindness can tell apart.
const COLORS = ['#0072b2', '#e69f00', '#009e73', '#cc79a7', '#d55e00', '#56b4e9'];

const color = (/** @type {number} */ index) => COLORS[index % COLORS.length];
const pixels = (/** @type {number} */ value) => Math.round(value * 10) / 10;
const escapeXml = (/** @type {string} */ value) => value.replace(/[&<>"]/g, (c) => `&#${c.charCodeAt(0)};`);

/**
 * Formats a number with three significant digits and thousands separators.
 * @param {number} value
 */
export function formatNumber(value) {
  return value.toLocaleString('en-US', { maximumSignificantDigits: 3 });
}

/** @type {(x: number, y: number, content: string, attributes?: string) => string} */
const text = (x, y, content, attributes = 'text-anchor="middle"') =>
  `<text x="${pixels(x)}" y="${pixels(y)}" ${attributes}>${escapeXml(content)}</text>`;

/** @type {(x1: number, y1: number, x2: number, y2: number, stroke: string) => string} */
const line = (x1, y1, x2, y2, stroke) =>
  `<path d="M${pixels(x1)} ${pixels(y1)}L${pixels(x2)} ${pixels(y2)}" stroke="${stroke}"/>`;

/**
 * Builds the scale of an axis, with ticks at round numbers that cover the values. The first tick is drawn at the
 * coordinate `from`, and the last at `to`.
 * @param {number[]} values
 * @param {Axis} axis
 * @param {number} from
 * @param {number} to
 * @returns {Scale}
 */
function scale(values, { label, log }, from, to) {
  const invalid = values.find((value) => !Number.isFinite(value) || (log && value <= 0));
  if (values.length === 0 || invalid !== undefined || values.includes(undefined)) {
    throw new RangeError(`cannot plot ${values.length ? invalid : 'an empty series'} on the axis "${label}"`);
  }
  const positions = log ? values.map(Math.log10) : [0, ...values];
  const min = positions.reduce((a, b) => Math.min(a, b));
  const max = positions.reduce((a, b) => Math.max(a, b));
  const rough = (max - min || 1) / 5;
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = log ? Math.ceil(rough) : power * ([1, 2, 5].find((factor) => factor * power >= rough) ?? 10);
  const first = Math.floor(min / step);
  const count = Math.max(Math.ceil(max / step) - first, 1);
  const ticks = Array.from({ length: count + 1 }, (_, i) => (first + i) * step);
  return {
    ticks: log ? ticks.map((tick) => 10 ** tick) : ticks,
    at: (value) => from + (((log ? Math.log10(value) : value) / step - first) / count) * (to - from),
  };
}

/** @type {(value: number) => string} */
const tickLabel = (value) => value.toLocaleString('en-US', { notation: 'compact', maximumSignificantDigits: 3 });

/**
 * Draws the parts that all charts share: the title, the legend and the vertical axis with its grid.
 * @param {string} title
 * @param {{ name: string }[]} series
 * @param {string} label
 * @param {Scale} y
 */
function frame(title, series, label, y) {
  const parts = [text(WIDTH / 2, 20, title, 'text-anchor="middle" font-size="14" font-weight="bold"')];
  let x = LEFT;
  for (const [i, { name }] of series.entries()) {
    parts.push(`<rect x="${x}" y="29" width="10" height="10" fill="${color(i)}"/>`);
    parts.push(text(x + 14, 38, name, 'text-anchor="start"'));
    x += 28 + 7 * name.length;
  }
  for (const tick of y.ticks) {
    parts.push(line(LEFT, y.at(tick), RIGHT, y.at(tick), '#ddd'));
    parts.push(text(LEFT - 6, y.at(tick) + 4, tickLabel(tick), 'text-anchor="end"'));
  }
  parts.push(text(-(TOP + BOTTOM) / 2, 16, label, 'text-anchor="middle" transform="rotate(-90)"'));
  parts.push(line(LEFT, TOP, LEFT, BOTTOM, '#555'), line(LEFT, BOTTOM, RIGHT, BOTTOM, '#555'));
  return parts;
}

/**
 * Draws one group of bars for each label. Each series has one value for each label; null omits the bar.
 * @param {{ title: string, unit: string, labels: string[], series: { name: string, values: number[] }[] }} chart
 * @returns {Chart}
 */
export function barChart({ title, unit, labels, series }) {
  const all = series.flatMap(({ values }) => values).filter((value) => value !== null);
  const y = scale(all, { label: unit }, BOTTOM, TOP);
  const parts = frame(title, series, unit, y);
  const groupWidth = (RIGHT - LEFT) / labels.length;
  const barWidth = Math.min((groupWidth * 0.8) / series.length, 72);
  for (const [group, label] of labels.entries()) {
    const center = LEFT + (group + 0.5) * groupWidth;
    parts.push(text(center, BOTTOM + 18, label));
    for (const [i, { values }] of series.entries()) {
      if (values[group] === null) continue;
      const x = center + (i - series.length / 2) * barWidth;
      const top = y.at(Math.max(values[group], 0));
      const size = `width="${pixels(barWidth - 2)}" height="${pixels(Math.abs(y.at(0) - y.at(values[group])))}"`;
      parts.push(`<rect x="${pixels(x + 1)}" y="${pixels(top)}" ${size} fill="${color(i)}"/>`);
      parts.push(text(x + barWidth / 2, top - 4, formatNumber(values[group])));
    }
  }
  return { title, body: parts.join('\n') };
}

/**
 * Draws one line for each series. A point is [x, y].
 * @param {{ title: string, x: Axis, y: Axis, series: { name: string, points: number[][] }[] }} chart
 * @returns {Chart}
 */
export function lineChart({ title, x: xAxis, y: yAxis, series }) {
  const column = (/** @type {number} */ i) => series.flatMap(({ points }) => points.map((point) => point[i]));
  const x = scale(column(0), xAxis, LEFT, RIGHT);
  const y = scale(column(1), yAxis, BOTTOM, TOP);
  const parts = frame(title, series, yAxis.label, y);
  for (const tick of x.ticks) {
    parts.push(line(x.at(tick), BOTTOM, x.at(tick), BOTTOM + 4, '#555'));
    parts.push(text(x.at(tick), BOTTOM + 18, tickLabel(tick)));
  }
  parts.push(text((LEFT + RIGHT) / 2, BOTTOM + 38, xAxis.label));
  for (const [i, { points }] of series.entries()) {
    const placed = points.map((point) => [pixels(x.at(point[0])), pixels(y.at(point[1]))]);
    parts.push(`<polyline points="${placed.join(' ')}" fill="none" stroke="${color(i)}" stroke-width="2"/>`);
    if (placed.length > 30) continue; // markers would hide a dense line
    parts.push(...placed.map(([cx, cy]) => `<circle cx="${cx}" cy="${cy}" r="3" fill="${color(i)}"/>`));
  }
  return { title, body: parts.join('\n') };
}

/**
 * Arranges charts in a grid and returns the SVG document.
 * @param {Chart[]} charts
 * @param {number} columns
 */
export function svg(charts, columns = 2) {
  const width = WIDTH * Math.min(columns, charts.length);
  const height = HEIGHT * Math.ceil(charts.length / columns);
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}"`,
    ' role="img" font-family="sans-serif" font-size="12" fill="#222">',
    `<title>${escapeXml(charts.map(({ title }) => title).join('; '))}</title>`,
    `<rect width="${width}" height="${height}" fill="#fff"/>`,
    ...charts.map(({ body }, i) => {
      const offset = `${WIDTH * (i % columns)} ${HEIGHT * Math.floor(i / columns)}`;
      return `<g transform="translate(${offset})">\n${body}\n</g>`;
    }),
    '</svg>\n',
  ].join('\n');
}
