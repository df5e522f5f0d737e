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
 * @typedef {{ id: string, name?: string, open: number, sender?: string }} FullChat
 * @typedef {{ reports: Report[], total: number, senders: number, page: number, pages: number, full_chats: FullChat[],
 *   has_unsearched_names: boolean, unavailable: number[] }} Page
 * @typedef {{ text: string, tenant: string, sender: string, page: number }} Filter Each entry of the browser's history has one.
 */

/** @param {string} id */
const input = (id) => /** @type {HTMLInputElement} */ ($(id));

/** @type {Filter} */
const ALL = { text: '', tenant: '', sender: '', page: 0 };

let filter = ALL;
let sendersFilter = ALL; // of the list of senders to which the view returns from one sender's reports
let loads = 0; // identifies the latest request, so that the response to an earlier one is ignored

/** Moves the focus first, because the element that has it is about to disappear. */
function reload() {
  if (!document.querySelector('dialog[open]')) $('reports-title').focus({ preventScroll: true });
  load();
}

/** @param {Filter} next */
function setFilter(next) {
  filter = next;
  if (!filter.sender) sendersFilter = filter;
  history.replaceState({ ...history.state, filter }, '');
}

/** @param {Partial<Filter>} changes */
function go(changes) {
  showView('reports', { filter: { ...filter, page: 0, ...changes }, sendersFilter });
  $('reports-title').focus({ preventScroll: true });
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

/** The list has only a sender's newest report, which must not hide a threat among spam. @param {Report['of_sender']} sender */
function reasonsOf({ open, reasons, more_reasons }) {
  const all = Object.values(reasons).sort((a, b) => b.count - a.count);
  if (open < 2 || all.length < 2) return [];
  const tags = all.map(({ text, count }) =>
    element('span', { class: 'console-tag' }, element('bdi', {}, text), ` × ${formatNumber(count)}`),
  );
  const more = more_reasons ? [element('span', {}, t.moreReasons)] : [];
  return [element('p', { class: 'console-reasons' }, element('b', {}, t.differentReasons), ...tags, ...more)];
}

/** @param {FullChat} chat */
function warningOf({ id, name, open, sender = '' }) {
  const limit = sender ? [...userOf(sender), ': ', t.fullSender(formatNumber(open))] : [t.fullChat(formatNumber(open))];
  const text = element('p', {}, ...userOf(id, name), element('br', {}), ...limit);
  const button = plainButton(t.showReports, () => go({ ...ALL, text: id, sender }));
  button.setAttribute('aria-label', `${t.showReports}: ${id} ${sender}`.trim());
  return element('li', {}, text, button);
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
    ...reasonsOf(of_sender),
    element('ul', {}, ...reports.map(itemOf)),
  );
}

/** @param {Page} page */
function stateOf({ total, senders, has_unsearched_names, unavailable }) {
  if (unavailable.length > 0) return t.missingShards(unavailable.map((shard) => `${t.shard} ${shard}`).join(', '));
  const isFiltered = filter.text || filter.tenant || filter.sender;
  const count = (isFiltered ? t.matchCount : t.reportCount)(formatNumber(total), formatNumber(senders));
  const none = isFiltered ? t.noMatches : t.noReports;
  return `${total > 0 ? count : none}${has_unsearched_names ? ` ${t.unsearchedNames}` : ''}`;
}

/** @param {Page} result */
function show(result) {
  const { reports, page, pages } = result;
  const groups = filter.sender && reports.length > 0 ? [reports] : reports.map((report) => [report]);
  setFilter({ ...filter, page });
  $('full-chats').replaceChildren(...result.full_chats.map(warningOf));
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
  $('reports-read-only').hidden = options.moderates;
  setText($('reports-state'), t.loading);
  try {
    const page = JSON.parse(await request(`/reports?${query}`));
    if (current === loads) show(page);
  } catch (error) {
    if (current !== loads) return;
    $('reports').replaceChildren();
    $('full-chats').replaceChildren();
    $('pages').hidden = true;
    setText($('reports-state'), explain(error));
  }
}

/** Shows the list of the current entry of the browser's history, with every part of its filter visible. */
async function restore() {
  sendersFilter = history.state?.sendersFilter ?? sendersFilter;
  const top = history.state?.scrollY;
  setFilter(history.state?.filter ?? sendersFilter);
  input('report-text').value = filter.text;
  input('report-tenant').value = filter.tenant;
  $('sender-filter').hidden = !filter.sender;
  setText($('filtered-sender'), filter.sender);
  $('reports-outcome').replaceChildren();
  await load();
  if (top && history.state?.scrollY === top) scrollTo(0, top);
}

/** A new search covers all senders. */
function search() {
  const [text, tenant] = ['report-text', 'report-tenant'].map((id) => input(id).value.trim());
  showView('reports', { filter: { ...ALL, text, tenant } });
}

/** @param {string} sender A qualified ID. */
export const showReportsOf = (sender) => go({ ...ALL, sender });

$('reports-view').addEventListener('show', restore);
$('refresh').addEventListener('click', load);
$('newer').addEventListener('click', () => go({ page: Math.max(filter.page - 1, 0) }));
$('older').addEventListener('click', () => go({ page: filter.page + 1 }));
$('all-senders').addEventListener('click', () => go(sendersFilter));
$('report-filter').addEventListener('submit', (event) => {
  event.preventDefault();
  search();
});
for (const name of /** @type {const} */ (['text', 'tenant'])) {
  input(`report-${name}`).addEventListener('input', () => {
    if (filter[name] && input(`report-${name}`).value === '') search(); // an empty field must not keep filtering
  });
}
