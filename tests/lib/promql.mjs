// Evaluates the queries in monitoring/ with promtool, as if the load between two scrapes were repeated every minute.
// The results therefore do not depend on how long the load took.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tempDir } from './cluster.mjs';

/**
 * @typedef {Map<string, string>} Series The values of each series, in promtool's notation START+STEP.
 * @typedef {{ name: string, series: Series, expr: string, range: number[] }} Check
 */

/** The dashboard's queries, by "TITLE: LEGEND". @type {Record<string, string>} */
export const PANELS = Object.fromEntries(
  JSON.parse(readFileSync('monitoring/grafana.json', 'utf8')).panels.flatMap(({ title, targets = [] }) =>
    targets.map(({ expr, legendFormat }) => [`${title}: ${legendFormat}`, expr]),
  ),
);

const RULE = /- alert: Parley(\w+).*?expr: (?:>-)?(.*?)\n +(?:for|labels):/gs;
/** The alerts' conditions, by name without the prefix. @type {Record<string, string>} */
export const ALERTS = Object.fromEntries(
  [...readFileSync('monitoring/alerts.yml', 'utf8').matchAll(RULE)].map(([, name, expr]) => [name, expr]),
);

/** @param {string} text */
const samplesOf = (text) =>
  new Map([...text.matchAll(/^(\w+\{.*\}) (\S+)$/gm)].map(([, name, value]) => [name, Number(value)]));

/**
 * Returns series with two samples a minute. Gauges keep the value of the second scrape.
 * @param {string} first
 * @param {string} second
 * @returns {Series}
 */
export function seriesOf(first, second) {
  const earlier = samplesOf(first);
  return new Map(
    [...samplesOf(second)].map(([name, value]) => {
      const increase = /_(total|bucket|sum|count)\{/.test(name) ? value - (earlier.get(name) ?? 0) : 0;
      return [name, `${value}+${increase / 2}`];
    }),
  );
}

/** @param {Check} check */
function testOf({ name, series, expr, range: [low, high = low] }) {
  const used = new RegExp(`^(${expr.match(/(?<=__name__=~")[^"]+|\bparley_\w+|\bup\b/g).join('|')})\\{`);
  const total = `(sum(${expr.replaceAll('time()', String(Math.floor(Date.now() / 1000)))}) or vector(NaN))`;
  const outside = `${total} unless ${total} >= ${low - 1e-6} <= ${Math.min(high + 1e-6, Number.MAX_VALUE)}`;
  return {
    interval: '30s',
    input_series: [...series]
      .filter(([id]) => used.test(id))
      .map(([id, values]) => ({ series: id, values: `${values}x20` })),
    promql_expr_test: [{ expr: `# ${name}\n${outside}`, eval_time: '10m', exp_samples: [] }],
  };
}

/**
 * Asserts that the sum of each query's results is in its range, which is [VALUE] or [LOW, HIGH].
 * @param {Check[]} checks
 */
export async function assertQueries(checks) {
  const file = join(tempDir('promql'), 'test.json');
  writeFileSync(file, JSON.stringify({ evaluation_interval: '10m', tests: checks.map(testOf) }));
  const failure = await new Promise((done) =>
    execFile('promtool', ['test', 'rules', file], (error, stdout) => done(error && error.message + stdout)),
  );
  assert.ok(!failure, failure);
}
