// Reads the metrics from the C sources. A running node would not do, because it omits those of features that are off.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';

/**
 * @typedef {object} Metric
 * @property {string} name for a histogram, without `_bucket`, `_sum` or `_count`
 * @property {boolean} isHistogram
 * @property {string} help
 * @property {string} file the source that defines the metric
 * @property {Map<string, Set<string>>} labels the labels that have fixed values
 */

const TEXT = String.raw`(?:[^"\\]|\\.)*`;
// A mesh_stat_info, or other initializers and calls in which the help text follows the name.
const ROW = new RegExp(
  String.raw`"(?<name>parley_\w+)", (?:"\w+", )?"(?<help>${TEXT})"(?:, MESH_(?<type>\w+)(?:, "(?<labels>${TEXT})")?)?`,
  'g',
);
const HELP_LINE = /# HELP (?<name>parley_[\w%]+) (?<help>.+?)\\n/g;
// mesh/link/missing.c prints its metrics for each of these kinds of connection.
const KINDS = ['link', 'hints'];

/**
 * Returns a source as one line, with its own and its header's macros expanded, and adjacent strings joined.
 * @param {string} file
 */
function expand(file) {
  const texts = [file.replace(/c$/, 'h'), file].filter(existsSync).map((path) => readFileSync(path, 'utf8'));
  const input = texts.join('').replace(/^#include.*/gm, '');
  return execFileSync('cc', ['-E', '-P', '-'], { input, encoding: 'utf8' })
    .replace(/\s+/g, ' ')
    .replace(/(?<!\\)" "|\.(name|help|type|labels) = /g, '');
}

/** Returns the metrics in the order of their definitions. @returns {Metric[]} */
export function readMetrics() {
  const definition = '# HELP |MESH_(COUNTER|GAUGE|HISTOGRAM)|mesh_io_wait_print';
  const search = ['grep', '--untracked', '-lE', definition, '--', '*.c', ':!tests'];
  /** @type {Map<string, Metric>} */
  const metrics = new Map();
  for (const file of execFileSync('git', search, { encoding: 'utf8' }).trim().split('\n')) {
    const source = expand(file);
    for (const { groups } of [...source.matchAll(ROW), ...source.matchAll(HELP_LINE)]) {
      const isHistogram = ['HISTOGRAM', 'HISTOGRAM_US'].includes(groups.type);
      const family = isHistogram ? groups.name.replace(/_[a-z]+$/, '') : groups.name;
      for (const name of new Set(KINDS.map((kind) => family.replace('%s', kind)))) {
        if (!metrics.has(name)) metrics.set(name, { name, isHistogram, help: groups.help, file, labels: new Map() });
        const { labels } = metrics.get(name);
        for (const [, label, value] of groups.labels?.matchAll(/(\w+)=\\"(.*?)\\"/g) ?? [])
          labels.set(label, (labels.get(label) ?? new Set()).add(value));
      }
    }
  }
  return [...metrics.values()];
}
