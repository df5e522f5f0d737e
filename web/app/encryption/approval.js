// Approving a new device by comparing emoji. It applies to users whose keys were created without a recovery key.
import { html } from '../lit.js';
import { showToast } from '../text.js';
import { t } from '../../client/view/texts.js';
import { openForm } from './dialog.js';

/** @typedef {import('../view_model.js').Model} Model */

/**
 * @param {Model} model
 * @param {import('../../client/index.js').Encryption} keys
 * @param {import('../../client/index.js').Approval} approval
 */
export function showApproval(model, keys, { id, state, emoji = [] }) {
  if (state === 'done' || state === 'cancelled') return showToast(model, t.approval[state]);
  if (state === 'requested' && keys.state !== 'ready') return;
  const symbols = emoji.map(({ symbol }) => symbol).join(' ');
  openForm(
    model,
    {
      title: t.approval.title,
      text: t.approval[state],
      content: symbols && html`<div class="key symbols" dir="ltr">${symbols}</div>`,
      action: symbols ? t.theyMatch : t.accept,
      decline: () => keys.answerApproval(id, false),
    },
    () => keys.answerApproval(id, true),
  );
}
