// The parts that the encryption dialogs share.
import { errorMessage } from '../../client/view/format.js';
import { html, nothing } from '../lit.js';
import { openPopup } from '../popup.js';
import { showError } from '../text.js';
import { t } from '../../client/view/texts.js';

/** @typedef {import('../view_model.js').Model} Model */

/** @param {Model} model @param {string} label @param {(e: Event) => unknown} run */
export const button = (model, label, run) =>
  html`<button class="plain" type="button" @click=${(/** @type {Event} */ e) => Promise.resolve(run(e)).catch((error) => showError(model, error))}>${label}</button>`;

/** Renders a key in groups of four characters, which are easier to read out. @param {string} key */
export const keyText = (key) =>
  html`<code class="key" dir="ltr" translate="no">${key.match(/.{1,4}/g)?.join(' ')}</code>`;

/** Closes the dialog that contains the element, unless other content has replaced it. @param {EventTarget | null} inside */
const close = (inside) => /** @type {Element} */ (inside).closest('dialog')?.close();

/**
 * Opens a form that stays open until `run` succeeds, and shows its error otherwise.
 * @param {Model} model
 * @param {import('../types.js').Confirmation & {content?: unknown, decline?: () => unknown}} question
 *   `decline` runs when the user presses Cancel.
 * @param {(values: FormData) => unknown} run
 */
export function openForm(model, { title, text, content = nothing, action, isDanger, decline }, run) {
  const submit = async (/** @type {Event} */ e) => {
    e.preventDefault();
    const form = /** @type {HTMLFormElement} */ (e.target);
    const [problem, submitter] = form.querySelectorAll('.problem, [type=submit]');
    if (submitter.ariaDisabled) return;
    [problem.textContent, submitter.ariaDisabled] = ['', 'true'];
    try {
      await run(new FormData(form));
      close(form);
    } catch (error) {
      [problem.textContent, submitter.ariaDisabled] = [errorMessage(/** @type {Error} */ (error)), null];
    }
  };
  const cancel = (/** @type {Event} */ e) => {
    close(e.target);
    return decline?.();
  };
  openPopup(
    model,
    { title },
    () => html`<form class="confirm keys" @submit=${submit}><p>${text}</p>${content}<div class="problem" role="alert"></div>
      <div class="actions">${button(model, t.cancel, cancel)}<button type="submit" class=${isDanger ? 'danger' : ''}>${action}</button></div></form>`,
  );
}
