// Tests the geometry and the input checks of scripts/lib/svg_plot.mjs.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { barChart, lineChart, svg } from '../../scripts/lib/svg_plot.mjs';

const bars = (values, title = 'Rate') =>
  barChart({ title, unit: 'per s', labels: values.map(String), series: [{ name: 'a', values }] });
const curve = (points, log) =>
  lineChart({ title: 'Latency', x: { label: 'x' }, y: { label: 'y', log }, series: [{ name: 'a', points }] });

test('bar heights are proportional to their values, and null omits a bar', () => {
  const heights = [...bars([250, null, 1000, 0]).body.matchAll(/<rect .* height="([\d.]+)"/g)].map((m) => +m[1]);
  assert.deepEqual(heights.slice(1), [49, 196, 0]); // the first rectangle is the legend
});

test('a log axis puts equal factors at equal distances', () => {
  const points = [1, 10, 100].map((y, x) => [x, y]);
  assert.match(curve(points, true).body, /points="64,252 240,154 416,56"/);
});

test('values that cannot be drawn are rejected', () => {
  assert.throws(() => bars([Number.NaN]), /cannot plot NaN on the axis "per s"/);
  assert.throws(() => bars([undefined]), /cannot plot undefined/);
  assert.throws(() => curve([[1, 0]], true), /cannot plot 0 on the axis "y"/);
  assert.throws(() => curve([]), /empty series/);
});

test('charts are arranged in a grid, and their text is escaped', () => {
  const document = svg([bars([0], 'a < b & c'), bars([1]), curve([[0, 0]])]);
  assert.match(document, /viewBox="0 0 880 600"/);
  assert.match(document, /translate\(0 300\)/);
  assert.match(document, /a &#60; b &#38; c/);
  assert.doesNotMatch(document, /NaN|Infinity/);
});
