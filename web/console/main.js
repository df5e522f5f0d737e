// The web page of `parley console`. It polls the local HTTP server that this command runs, and shows the results.
import './directory.js';
import './message.js';
import { showCharts } from './charts.js';
import { $, element, setText, update } from './dom.js';
import { archiveOf, backupOf, buildOf, parseMetrics, verdictOf } from './figures.js';
import { loadReports } from './review.js';
import { explain, Rejection, request } from './server.js';
import { showNodes, showSessions, showShards } from './tables.js';
import { formatDuration, formatNumber, formatTime, language, t } from './texts.js';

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

let hasAskedForReports = false;

async function poll() {
  try {
    const cluster = JSON.parse(await request('/cluster'));
    const metrics = parseMetrics(await request('/metrics'));
    showHealth(cluster);
    const archive = archiveOf(cluster, metrics);
    showArchive(archive);
    showBackup(metrics, !Number.isNaN(archive?.lag ?? NaN));
    showCharts(metrics);
    showNodes(cluster, metrics);
    showShards(cluster);
    if (!hasAskedForReports) await loadReports();
    hasAskedForReports = true;
  } catch (error) {
    showVerdict('unknown');
    setText($('unreachable'), error instanceof Rejection ? error.message : t.stopped);
  }
  setTimeout(poll, POLL_MS);
}

let lookups = 0; // identifies the latest lookup, so that the response to an earlier one is ignored

/** @param {string} user */
async function lookUp(user) {
  const lookup = ++lookups;
  const query = `?user=${encodeURIComponent(user)}`;
  $('sessions-box').hidden = true;
  $('push-box').hidden = true;
  setText($('lookup-state'), t.loading);
  try {
    const sessions = JSON.parse(await request(`/sessions${query}`)).flat();
    const push = await request(`/push${query}`);
    if (lookup !== lookups) return;
    showSessions(sessions);
    setText($('push'), push);
    setText($('lookup-state'), sessions.length > 0 ? t.sessionCount(formatNumber(sessions.length)) : t.noSessions);
    $('sessions-box').hidden = sessions.length === 0;
    $('push-box').hidden = false;
  } catch (error) {
    if (lookup === lookups) setText($('lookup-state'), explain(error));
  }
}

document.documentElement.lang = language;
document.documentElement.dir = language === 'ar' ? 'rtl' : 'ltr';
for (const node of document.querySelectorAll('[data-text]')) {
  node.textContent = String(t[/** @type {keyof typeof t} */ (node.getAttribute('data-text'))]);
}
$('lookup').addEventListener('submit', (event) => {
  event.preventDefault();
  lookUp(/** @type {HTMLInputElement} */ ($('user')).value.trim());
});
poll();
