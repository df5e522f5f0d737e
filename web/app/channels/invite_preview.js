// The card above the login form that shows where the invite link in the address bar leads. It loads on demand.
import { post } from '../accounts.js';
import { html, nothing } from '../lit.js';
import { sanitizeName } from '../../client/view/names.js';
import { avatar } from '../text.js';
import { t } from '../../client/view/texts.js';

/**
 * Returns the card. It is empty without an invite link, or if the server cannot answer.
 * @param {import('../view_model.js').Model} model
 */
export async function invitePreview(model) {
  const { invite, tenant } = Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
  if (!invite) return nothing;
  try {
    const {
      chat: id,
      name: raw = '',
      channel,
      member_count: size = 0,
    } = await post('chat.preview', { invite, tenant });
    const name = sanitizeName(raw) || id;
    return html`<section id="invitation" class="invitation">${avatar(model, { id, name, isGroup: true, isChannel: channel })}
      <h2 dir="auto">${name}</h2><p class="state">${channel ? t.subscribers(size) : t.members(size)}</p>
      <p>${channel ? t.invitedToChannel : t.invitedToGroup}</p></section>`;
  } catch (error) {
    const isInvalid = ['not_found', 'invalid'].includes(/** @type {Error} */ (error).name);
    return isInvalid
      ? html`<p id="invitation" class="invitation problem" role="alert">${t.inviteNotFound}</p>`
      : nothing;
  }
}
