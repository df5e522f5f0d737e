// The charts of the last five minutes, each with its current value, a value scale and a time scale.
import { $, element, update } from './dom.js';
import { LATENCY_MAX_MS, MEASURES, scaleTop } from './figures.js';
import { formatNumber, formatShort, t } from './texts.js';

/**
 * @typedef {import('./figures.js').Metrics} Metrics
 * @typedef {import('./figures.js').Measure} Measure
 * @typedef {{ at: number, value: number }} Point
 * @typedef {{ title: string, measure: Measure, isMs?: boolean }} Chart
 */

const WINDOW_MS = 300_000;
const GAP_MS = 10_000; // points that are further apart are not connected

/** @type {Chart[]} */
const CHARTS = [
  { title: t.messageRate, measure: MEASURES.messageRate },
  { title: t.medianLatency, measure: MEASURES.medianLatency, isMs: true },
  { title: t.p99Latency, measure: MEASURES.p99Latency, isMs: true },
  { title: t.sessions, measure: MEASURES.sessions },
  { title: t.loginRate, measure: MEASURES.loginRate },
  { title: t.busyRate, measure: MEASURES.busyRate },
  { title: t.oldestDelivery, measure: MEASURES.oldestDelivery, isMs: true },
  { title: t.pendingPush, measure: MEASURES.pendingPush },
];

/** @type {Point[][]} */
const histories = CHARTS.map(() => []);
/** @type {{ at: number, metrics: Metrics }} */
let previous = { at: 0, metrics: new Map() };

/**
 * Returns an SVG path in a box of 100 by 100 whose right edge is the time `now`.
 * @param {Point[]} points
 * @param {number} now
 * @param {number} top
 */
function pathOf(points, now, top) {
  const steps = points.map(({ at, value }, i) => {
    const xy = `${(100 - (100 * (now - at)) / WINDOW_MS).toFixed(2)} ${(100 - (100 * value) / top).toFixed(2)}`;
    return i > 0 && at - points[i - 1].at < GAP_MS ? `L${xy}` : `M${xy}h0`;
  });
  return steps.join('');
}

/**
 * @param {Chart} chart
 * @param {number} value
 */
function textOf({ isMs }, value) {
  if (value === Infinity) return t.over(t.ms(formatNumber(LATENCY_MAX_MS)));
  return isMs && !Number.isNaN(value) ? t.ms(formatNumber(value)) : formatNumber(value);
}

/**
 * @param {Chart} chart
 * @param {Point[]} points
 * @param {Point} current
 */
function figureOf(chart, points, current) {
  const top = scaleTop(Math.max(0, ...points.map(({ value }) => value)));
  const ticks = [top, top / 2, 0].map((tick) => (chart.isMs && tick > 0 ? t.ms(formatShort(tick)) : formatShort(tick)));
  /** @type {(name: string, labels: string[]) => Element} */
  const axis = (name, labels) =>
    element('div', { class: name }, ...labels.map((label) => element('span', {}, element('bdi', {}, label))));
  return element(
    'figure',
    { class: 'console-card' },
    element('figcaption', {}, chart.title, element('b', {}, textOf(chart, current.value))),
    element(
      'div',
      { class: 'console-plot', dir: 'ltr', role: 'img', 'aria-label': t.chart(chart.title, ticks[0]) },
      axis('console-y', ticks),
      element(
        'svg',
        { viewBox: '0 0 100 100', preserveAspectRatio: 'none' },
        element('path', { d: 'M0 0H100M0 50H100M0 100H100' }),
        element('path', { d: pathOf(points, current.at, top) }),
      ),
      axis('console-x', [t.fiveMinutesAgo, t.now]),
    ),
  );
}

/**
 * Adds the result of a poll to the charts.
 * @param {Metrics} metrics
 */
export function showCharts(metrics) {
  const at = Date.now();
  const figures = CHARTS.map((chart, i) => {
    const value = chart.measure(metrics, previous.metrics, (at - previous.at) / 1000);
    histories[i] = histories[i].filter((point) => point.at <= at && at - point.at <= WINDOW_MS);
    if (!Number.isNaN(value)) histories[i].push({ at, value: value === Infinity ? LATENCY_MAX_MS : value });
    return figureOf(chart, histories[i], { at, value });
  });
  previous = { at, metrics };
  update($('charts'), figures);
}
