// The view Reports: pages of senders, each with the newest report, or pages of one sender's reports.
import { BAN_AND_CLEAN, buttonFor, closeReportsOf } from './actions.js';
import { $, element, plainButton, setText } from './dom.js';
import { reportOf, userOf } from './reports.js';
import { openReview } from './review.js';
import { explain, request } from './server.js';
import { formatNumber, t } from './texts.js';
import { options, showView } from './views.js';

/**
 * @typedef {import('./reports.js').Report} Report
 * @typedef {{ reports: Report[], total: number, senders: number, page: number, pages: number, unavailable: number[] }} Page
 * @typedef {{ reason: string, tenant: string, sender: string, page: number }} Filter
 */

/** @param {string} id */
const input = (id) => /** @type {HTMLInputElement} */ ($(id));

/** @type {Filter} */
let filter = { reason: '', tenant: '', sender: '', page: 0 };
let sendersPage = 0; // the page to return to from one sender's reports
let loads = 0; // identifies the latest request, so that the response to an earlier one is ignored

/** Moves the focus first, because the element that has it is about to disappear. */
function reload() {
  if (!document.querySelector('dialog[open]')) $('reports-title').focus({ preventScroll: true });
  load();
}

/** @param {Partial<Filter>} changes */
function select(changes) {
  if (!filter.sender) sendersPage = filter.page;
  filter = { ...filter, page: 0, ...changes };
  $('reports-outcome').replaceChildren();
  scrollTo(0, 0);
}

/** @param {Partial<Filter>} changes */
function go(changes) {
  select(changes);
  reload();
}

/** @param {string} text @param {boolean} isError */
function afterReview(text, isError) {
  setText($('reports-outcome'), text);
  $('reports-outcome').classList.toggle('console-failed', isError);
  reload();
}

/** @param {Report} report */
function itemOf(report) {
  const review = plainButton(t.review, () => openReview(report, afterReview));
  review.setAttribute('aria-haspopup', 'dialog');
  return element('li', {}, element('div', {}, ...reportOf(report, false)), review);
}

/** @param {Report[]} reports The reports of one sender. */
function groupOf(reports) {
  const [{ sender: id, sender_name: name, of_sender }] = reports;
  const { open, matching, banned } = of_sender;
  const count = matching < open ? t.matching(formatNumber(matching), formatNumber(open)) : t.open(formatNumber(open));
  const heading = element('h3', {}, ...userOf(id, name), ' ', element('span', { class: 'console-tag' }, count));
  if (banned) heading.append(' ', element('span', { class: 'console-tag console-bad' }, t.banned));
  const actions = (options.moderates ? [BAN_AND_CLEAN, closeReportsOf(of_sender)] : []).map((action) =>
    buttonFor(action, { id, name }, $('reports-outcome'), reload),
  );
  if (!filter.sender && matching > 1)
    actions.unshift(plainButton(t.showAll(formatNumber(matching)), () => go({ sender: id })));
  return element(
    'li',
    { class: 'console-card' },
    element('header', {}, heading, element('div', { class: 'console-actions' }, ...actions)),
    element('ul', {}, ...reports.map(itemOf)),
  );
}

/** @param {Page} page */
function stateOf({ total, senders, unavailable }) {
  if (unavailable.length > 0) return t.missingShards(unavailable.map((shard) => `${t.shard} ${shard}`).join(', '));
  const isFiltered = filter.reason || filter.tenant || filter.sender;
  if (total === 0) return isFiltered ? t.noMatches : t.noReports;
  return (isFiltered ? t.matchCount : t.reportCount)(formatNumber(total), formatNumber(senders));
}

/** @param {Page} result */
function show(result) {
  const { reports, page, pages } = result;
  const groups = filter.sender && reports.length > 0 ? [reports] : reports.map((report) => [report]);
  filter.page = page;
  $('reports').replaceChildren(...groups.map(groupOf));
  setText($('reports-state'), stateOf(result));
  setText($('page-number'), t.pageOf(formatNumber(page + 1), formatNumber(pages)));
  $('pages').hidden = pages < 2;
  $('newer').toggleAttribute('disabled', page === 0);
  $('older').toggleAttribute('disabled', page + 1 >= pages);
}

/** The list is not polled, because the audit log records each read. */
async function load() {
  const current = ++loads;
  const query = new URLSearchParams({ ...filter, page: `${filter.page}`, groups: filter.sender ? '' : 'on' });
  $('all-senders').hidden = !filter.sender;
  $('reports-read-only').hidden = options.moderates;
  setText($('reports-state'), t.loading);
  try {
    const page = JSON.parse(await request(`/reports?${query}`));
    if (current === loads) show(page);
  } catch (error) {
    if (current !== loads) return;
    $('reports').replaceChildren();
    $('pages').hidden = true;
    setText($('reports-state'), explain(error));
  }
}

/** @param {string} sender A qualified ID. */
export function showReportsOf(sender) {
  /** @type {HTMLFormElement} */ ($('report-filter')).reset();
  select({ reason: '', tenant: '', sender });
  showView('reports');
  $('reports-title').focus();
}

$('reports-view').addEventListener('show', load);
$('refresh').addEventListener('click', load);
$('newer').addEventListener('click', () => go({ page: Math.max(filter.page - 1, 0) }));
$('older').addEventListener('click', () => go({ page: filter.page + 1 }));
$('all-senders').addEventListener('click', () => go({ sender: '', page: sendersPage }));
$('report-filter').addEventListener('submit', (event) => {
  event.preventDefault();
  select({ reason: input('report-reason').value.trim(), tenant: input('report-tenant').value.trim() });
  load();
});
