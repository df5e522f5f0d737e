// The attributes `preview` and `sound` of a <parley-launcher>. Both need the chat's messages, so the <parley-chat> inside
// the launcher loads this module, and the launcher's own script stays small.
import { startSound } from '../alerts/sound.js';
import { isFromBlocked } from '../../client/view/blocked.js';
import { shownOf } from '../../client/view/shown.js';
import { html, nothing, render } from '../lit.js';
import { tabStorage } from '../storage.js';
import { t } from '../../client/view/texts.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/ui/launcher.js').ParleyLauncher} Launcher */

const DISMISSED = 'parley dismissed preview';
const TEXT_MAX = 200; // characters; a screen reader would read out those that the three lines hide

const STYLES = `
#preview { position: absolute; bottom: 68px; inset-inline-end: 0; display: flex; align-items: start; width: max-content;
  max-width: min(300px, 100vw - 56px); border-radius: 16px; background: var(--parley-surface, #fff);
  color: var(--parley-text, #1f1d23); box-shadow: 0 0 0 1px #8884, 0 6px 24px #0003; }
@media (prefers-color-scheme: dark) { #preview { background: var(--parley-surface, #26252b); color: var(--parley-text, #ecebf0); } }
#preview button { background: none; color: inherit; border-radius: 16px; }
#preview-open { justify-items: start; flex: 1; min-width: 0; padding: 10px 0; padding-inline-start: 16px; font-size: .92em; text-align: start; }
#preview-open > * { display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 3; overflow: hidden; overflow-wrap: anywhere; }
#preview-open > b { -webkit-line-clamp: 1; }
#preview-close { width: 40px; height: 40px; }
#preview-close svg { width: 16px; }`;

/** @param {Launcher} launcher @param {string} name */
const isSet = (launcher, name) => (launcher.getAttribute(name) ?? 'false') !== 'false';

/** Returns the chat's newest unread message. @param {Model} model */
function newestReply(model) {
  const { chat, timeline, me } = model;
  if (!chat?.unread) return undefined;
  const messages = [...timeline.lines, ...(chat.last ? [chat.last] : [])].filter((one) => !isFromBlocked(model, one));
  return messages.findLast(
    ({ kind, sender, seq, silent, deleted }) =>
      kind === 'text' && sender !== me && seq > chat.readSeq && !silent && !deleted,
  );
}

/** @param {Model} model @param {Launcher} launcher */
function preview(model, launcher) {
  const reply = isSet(launcher, 'preview') && !launcher.open && newestReply(model);
  const id = reply ? `${reply.chat} ${reply.seq}` : '';
  if (!reply || tabStorage.getItem(DISMISSED) === id) return nothing;
  const button = /** @type {HTMLElement} */ (launcher.shadowRoot?.getElementById('button'));
  const dismiss = () => {
    button.focus();
    tabStorage.setItem(DISMISSED, id);
    model.changed();
  };
  const { author, text } = shownOf(model, reply);
  return html`<div id="preview" part="preview">
    <button id="preview-open" type="button" @click=${() => button.click()}><b dir="auto">${author}</b>
      <span dir="auto">${[...text].slice(0, TEXT_MAX).join('')}</span></button>
    <button id="preview-close" type="button" aria-label=${launcher.getAttribute('close-label') || t.close} @click=${dismiss}><svg
      viewBox="0 0 24 24" aria-hidden="true"><path d="M5 5l14 14M19 5 5 19"/></svg></button></div>`;
}

/** @param {Model} model @param {Launcher} launcher */
export function startAlerts(model, launcher) {
  const root = launcher.shadowRoot;
  if (!root || model.signal.aborted) return;
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(STYLES);
  root.adoptedStyleSheets = [...root.adoptedStyleSheets, sheet];
  const box = document.createElement('div');
  root.getElementById('frame')?.append(box);
  const observer = new MutationObserver(() => model.changed());
  observer.observe(launcher, { attributes: true });
  model.onChange(() => render(preview(model, launcher), box));
  model.onClose(() => {
    observer.disconnect();
    box.remove();
    root.adoptedStyleSheets = root.adoptedStyleSheets.filter((one) => one !== sheet);
  });
  model.changed();
  startSound(model, (chat) => chat === model.openId && isSet(launcher, 'sound'));
}
