// The prompt that reports a message to the moderators. It loads on demand.
import { openPrompt } from './popup_views.js';
import { showError, showToast } from './text.js';
import { REASON_MAX } from '../client/view/actions.js';
import { t } from '../client/view/texts.js';

/**
 * @param {import('./view_model.js').Model} model
 * @param {import('../client/index.js').Message} message
 * @param {Element} at
 */
export function openReportPrompt(model, { chat, seq, encrypted }, at) {
  const send = (/** @type {string} */ reason) =>
    model.client.report(chat, seq, reason).then(
      () => showToast(model, t.reported),
      (error) => showError(model, error),
    );
  const note = () => (encrypted ? t.reportReveals : '');
  openPrompt(
    model,
    { at, title: t.reportTo },
    { label: t.whatIsWrong, action: t.reportNow, max: REASON_MAX, note },
    send,
  );
}
