// One button with a menu for files, emoji and polls. In a narrow composer, CSS shows it in place of their three buttons.
import { icon } from './icons.js';
import { html } from './lit.js';
import { openMenu } from './popup.js';
import { insertEmoji } from './text/emoji.js';
import { t } from '../client/view/texts.js';

/** @typedef {import('./view_model.js').Model} Model */

/** @param {Model} model @param {Element} at */
function openComposerMenu(model, at) {
  const [attach, emoji, poll] = ['attach', 'emoji', 'new-poll'].map((id) => model.dom.byId(id));
  openMenu(model, { at }, [
    attach && { label: t.sendFiles, icon: 'paperclip', run: () => attach.click() },
    emoji && { label: t.emoji, icon: 'smile', run: () => insertEmoji(model, at) },
    poll && { label: t.newPoll, icon: 'chart-bar', run: () => poll.click() },
  ]);
}

/** @param {Model} model */
export const composerMenuButton = (model) =>
  html`<button id="composer-menu" class="quiet" type="button" title=${t.addToMessage} aria-label=${t.addToMessage} aria-haspopup="menu"
    @click=${(/** @type {Event} */ e) => openComposerMenu(model, /** @type {Element} */ (e.currentTarget))}>${icon('plus')}</button>`;
