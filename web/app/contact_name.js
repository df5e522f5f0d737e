// The prompt that renames a contact. It loads on demand.
import { openPrompt } from './popup_views.js';
import { showError } from './text.js';
import { sanitizeName } from '../client/view/names.js';
import { t } from '../client/view/texts.js';

const NAME_MAX = 64;

/**
 * Prompts for the name under which to show a contact. If it is left empty, the contact's own display name is shown.
 * @param {import('./view_model.js').Model} model
 * @param {string} user
 * @param {Element} at
 */
export function askContactName(model, user, at) {
  const own = model.names.publicOf(user);
  const save = (/** @type {string} */ name) =>
    model.client
      .addContact(user, sanitizeName(name) === own ? '' : sanitizeName(name))
      .catch((error) => showError(model, error));
  openPrompt(
    model,
    { at, title: t.whatDoYouCall(own) },
    { label: t.name, action: t.save, max: NAME_MAX, value: model.names.of(user) },
    save,
  );
}
