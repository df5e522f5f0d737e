// The web page of `parley console`. It polls the local HTTP server that this command runs, and shows the results.
import './directory.js';
import './message.js';
import './user.js';
import { showCharts } from './charts.js';
import { $, element, setText, update } from './dom.js';
import { archiveOf, backupOf, buildOf, parseMetrics, sum, verdictOf } from './figures.js';
import { Rejection, request } from './server.js';
import { showNodes, showShards } from './tables.js';
import { formatDuration, formatNumber, formatTime, language, t } from './texts.js';
import { options, showViewOfUrl } from './views.js';

const POLL_MS = 2000;

/** @param {'healthy' | 'degraded' | 'down' | 'unknown'} verdict */
function showVerdict(verdict) {
  setText($('verdict'), t[verdict]);
  document.body.dataset.verdict = verdict;
  document.title = `${t[verdict]} – parley console`;
  $('health').hidden = verdict === 'unknown';
  $('unreachable').hidden = verdict !== 'unknown';
}

/** @param {import('./figures.js').Cluster} cluster */
function showHealth(cluster) {
  const verdict = verdictOf(cluster);
  showVerdict(verdict);
  setText($('summary'), t.summary[verdict]);
  update(
    $('problems'),
    [...cluster.problems, ...(cluster.warnings ?? [])].map((text) => element('li', {}, element('bdi', {}, text))),
  );
  const builds = [...new Set(cluster.nodes.filter((node) => node.up).map(buildOf))];
  const label = builds.length > 1 ? t.mixedVersions : t.version;
  update($('versions'), builds.length > 0 ? [new Text(`${label}: `), element('bdi', {}, builds.join(', '))] : []);
}

/** @param {ReturnType<typeof archiveOf>} archive */
function showArchive(archive) {
  $('archive').hidden = !archive;
  if (!archive) return;
  const texts = archive.problems.map((problem) => t.archiveProblems[problem - 1]);
  if (!archive.isRunning) texts.unshift(t.archiverStopped);
  if (!Number.isNaN(archive.lag)) texts.unshift(t.archiveLag(formatDuration(archive.lag)));
  setText($('archive'), texts.join(' '));
}

/**
 * @param {import('./figures.js').Metrics} metrics
 * @param {boolean} isArchived
 */
function showBackup(metrics, isArchived) {
  const { started, isOverdue } = backupOf(metrics, Date.now());
  const text = started > 0 ? t.lastBackup(formatTime(started)) : t.noBackup;
  $('backup').hidden = Number.isNaN(started) || (started === 0 && isArchived && !isOverdue);
  setText($('backup'), isOverdue ? `${text} ${t.backupOverdue}` : text);
}

/** The metric covers all tenants, so --tenant hides it. @param {import('./figures.js').Metrics} metrics */
function showReportCount(metrics) {
  const count = sum(metrics.get('parley_store_open_reports') ?? []);
  setText($('report-badge'), formatNumber(count));
  $('report-badge').hidden = !(count > 0) || options.tenant !== undefined;
}

let hasOptions = false;

async function poll() {
  try {
    if (!hasOptions) {
      Object.assign(options, JSON.parse(await request('/options')));
      hasOptions = true;
      showViewOfUrl();
    }
    const cluster = JSON.parse(await request('/cluster'));
    const metrics = parseMetrics(await request('/metrics'));
    showHealth(cluster);
    const archive = archiveOf(cluster, metrics);
    showArchive(archive);
    showBackup(metrics, !Number.isNaN(archive?.lag ?? NaN));
    showCharts(metrics);
    showNodes(cluster, metrics);
    showShards(cluster);
    showReportCount(metrics);
  } catch (error) {
    showVerdict('unknown');
    setText($('unreachable'), error instanceof Rejection ? error.message : t.stopped);
  }
  setTimeout(poll, POLL_MS);
}

document.documentElement.lang = language;
document.documentElement.dir = language === 'ar' ? 'rtl' : 'ltr';
for (const node of document.querySelectorAll('[data-text]')) {
  node.textContent = String(t[/** @type {keyof typeof t} */ (node.getAttribute('data-text'))]);
}
poll();
