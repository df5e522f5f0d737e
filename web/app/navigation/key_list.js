// The list of keyboard shortcuts. It loads on demand.
import { addStyles } from '../elements/styles.js';
import { html } from '../lit.js';
import { model } from '../model.js';
import { openPopup } from '../popup.js';
import { t } from '../../client/view/texts.js';

const STYLES = `
.popup:has(.key-list) { width: 28rem; max-width: 96vw; }
.key-list { display: grid; grid-template-columns: minmax(0, 1fr) auto; gap: .6rem 1rem; margin: 0; padding: .6rem 1.2rem 1.2rem; font-size: .92rem; }
.key-list:focus-visible { outline: 0; }
.key-list dd { margin: 0; justify-self: end; white-space: nowrap; }
.key-list kbd { margin-inline: .1rem; padding: .1rem .4rem; border: 1px solid var(--line); border-radius: 6px; background: var(--shade); font: inherit; font-size: .8rem; }
@media (max-width: 46em) { .popup:has(.key-list) { width: 100%; max-width: none; } }`;

/** @returns {[action: string, keys: string[]][]} */
function shortcuts() {
  const [control, alt] = /Mac|iP/.test(navigator.platform) ? ['⌘', '⌥'] : [t.keyList.control, t.keyList.alt];
  const { shift, enter, pages } = t.keyList;
  return [
    [t.switchChat, [control, 'K']],
    [t.keyList.nextChat, [alt, '↓']],
    [t.keyList.previousChat, [alt, '↑']],
    [t.keyList.nextUnread, [alt, shift, '↓']],
    [t.keyList.previousUnread, [alt, shift, '↑']],
    [t.send, [enter]],
    [t.keyList.newLine, [shift, enter]],
    [t.keyList.editLast, ['↑']],
    [t.keyList.scroll, [pages]],
    [t.keyList.title, [control, '/']],
  ];
}

export function show() {
  addStyles(STYLES);
  const rows = shortcuts().map(
    ([action, keys]) => html`<dt>${action}</dt><dd dir="ltr">${keys.map((key) => html`<kbd>${key}</kbd>`)}</dd>`,
  );
  openPopup(model, { title: t.keyList.title }, () => html`<dl class="key-list" tabindex="0">${rows}</dl>`);
}
