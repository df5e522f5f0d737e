// The list of reports, and the dialog in which the operator reviews and closes one.
import { $, element, setText } from './dom.js';
import { messageOf, reportOf, userOf } from './reports.js';
import { explain, request, requestFile } from './server.js';
import { formatNumber, t } from './texts.js';

/** @typedef {import('./reports.js').Report} Report */
/** @typedef {import('./reports.js').Message} Message */

const dialog = /** @type {HTMLDialogElement} */ ($('review'));
const decision = /** @type {HTMLFormElement} */ ($('decision'));
const codeInput = /** @type {HTMLInputElement} */ ($('code'));

let code = ''; // from the terminal; it is kept only in memory
let isReadOnly = true;
/** @type {Report} The report in the dialog. */
let current;
/** @type {Set<Report>} */
const closing = new Set();

/** @param {Report} report */
const queryOf = ({ chat, seq, id }) => new URLSearchParams({ chat, seq: `${seq}`, id });

/** @param {Report} report */
function itemOf(report) {
  const button = element('button', { class: 'plain', type: 'button', 'aria-haspopup': 'dialog' }, t.review);
  button.addEventListener('click', () => open(report));
  return element('li', {}, ...reportOf(report), button);
}

/** Shows the most recently reported message first. The list is not polled, because the audit log records each read. */
export async function loadReports(outcome = '') {
  /** @param {Report} report */
  const reportedAt = ({ reporters }) => Math.max(0, ...reporters.map((reporter) => reporter.ts_ms));
  let state;
  try {
    /** @type {{ reports: Report[], more: boolean, unavailable: number[], read_only: boolean }} */
    const { reports, more, unavailable, read_only } = JSON.parse(await request('/reports'));
    isReadOnly = read_only;
    $('reports').replaceChildren(...reports.sort((a, b) => reportedAt(b) - reportedAt(a)).map(itemOf));
    const count = formatNumber(reports.length);
    state = reports.length > 0 ? t.reportCount(count) : t.noReports;
    if (more) state = t.moreReports(count);
    if (unavailable.length > 0) state = t.missingShards(unavailable.map((shard) => `${t.shard} ${shard}`).join(', '));
  } catch (error) {
    state = explain(error);
  }
  setText($('reports-state'), `${outcome} ${state}`.trim());
}

function showForms() {
  $('unlock').hidden = code !== '';
  decision.hidden = !code || isReadOnly;
  if (!code) codeInput.focus();
}

/** @param {Report} report @param {number} file The index of an attachment. */
async function photoOf(report, file) {
  const photo = new Image();
  try {
    photo.alt = report.files[file] || t.photo;
    photo.src = await requestFile(`/report/photo?${queryOf(report)}&file=${file}`, code);
    await photo.decode();
    return photo;
  } catch (error) {
    const why = photo.src ? t.unknownFormat : explain(error);
    return element('p', { class: 'console-absent' }, element('bdi', {}, photo.alt), `: ${why}`);
  } finally {
    URL.revokeObjectURL(photo.src);
  }
}

/** Also shows the thumbnails, because the sender chooses them, and they may differ from their files. @param {Report} report */
async function loadPhotos(report) {
  const photos = [];
  for (const { file, preview } of report.photos) {
    const caption = element('figcaption', { class: 'console-note' }, preview ? t.thumbnail : t.photo);
    photos.push(element('figure', {}, await photoOf(report, file), caption));
    if (report !== current) return;
    $('photos').replaceChildren(...photos);
  }
}

/** @param {Report} report @param {Message[]} messages */
const itemsOf = (report, messages) =>
  messages.map((message) =>
    message.seq === report.seq
      ? element('li', { class: 'console-reported' }, ...messageOf(message, t.reported))
      : element('li', {}, ...messageOf(message)),
  );

/** @param {Report} report */
async function loadContext(report) {
  setText($('context-state'), t.loading);
  let state;
  /** @type {{ messages: Message[], thread: Message[], root?: number, thread_gap?: boolean }} */
  let context = { messages: [], thread: [] };
  try {
    context = JSON.parse(await request(`/report/context?${queryOf(report)}`, { code }));
    state = context.messages.length + context.thread.length > 0 ? '' : t.messageGone;
  } catch (error) {
    state = explain(error);
  }
  if (report !== current) return;
  if (state === t.errors.wrongCode) code = '';
  showForms();
  setText($('context-state'), state);
  $('context').replaceChildren(...itemsOf(report, context.messages));
  const thread = itemsOf(report, context.thread);
  const hasRoot = thread.length > 0 && context.thread[0].seq === context.root;
  if (hasRoot) thread[0].classList.add('console-root');
  if (context.thread_gap)
    thread.splice(hasRoot ? 1 : 0, 0, element('li', { class: 'console-absent' }, t.earlierReplies));
  $('thread').replaceChildren(...thread);
  $('thread-title').hidden = thread.length === 0;
  if (code) loadPhotos(report);
}

/** @param {Report} report */
function open(report) {
  current = report;
  decision.reset();
  $('review-report').replaceChildren(...reportOf(report));
  $('ban-user').replaceChildren(...userOf(report.sender, report.sender_name));
  for (const id of ['photos', 'context', 'thread', 'context-state', 'decision-state']) $(id).replaceChildren();
  $('thread-title').hidden = true;
  $('read-only').hidden = !isReadOnly;
  setText($('close-command'), `parley reports ${report.chat} ${report.seq} --done`);
  dialog.showModal();
  showForms();
  if (code) loadContext(report);
}

/** @param {Report} report */
async function closeReport(report) {
  const query = queryOf(report);
  const choices = new FormData(decision);
  for (const name of ['delete', 'ban']) if (choices.has(name)) query.set(name, 'on');
  const outcome = [t.closed, query.has('delete') && t.wasDeleted, query.has('ban') && t.wasBanned];
  setText($('decision-state'), t.loading);
  try {
    await request(`/report/close?${query}`, { method: 'POST', code });
  } catch (error) {
    setText($(dialog.open && report === current ? 'decision-state' : 'reports-state'), explain(error));
    return;
  }
  if (report === current) dialog.close();
  if (!dialog.open) $('refresh').focus(); // the button that opened the dialog is about to disappear
  await loadReports(outcome.filter(Boolean).join(' '));
}

$('refresh').addEventListener('click', () => {
  setText($('reports-state'), t.loading);
  loadReports();
});
$('review-back').addEventListener('click', () => dialog.close());
$('unlock').addEventListener('submit', async (event) => {
  event.preventDefault();
  code = /[0-9a-f]{32}/.exec(codeInput.value)?.[0] ?? ''; // the whole line may have been pasted
  codeInput.value = '';
  await loadContext(current);
  if (code) $('context-title').focus();
});
decision.addEventListener('submit', (event) => {
  event.preventDefault();
  const report = current;
  if (closing.has(report)) return;
  closing.add(report);
  closeReport(report).finally(() => closing.delete(report));
});
