// Has a screen reader speak the new messages of the open chat and thread. The lists themselves are no live regions,
// because history and each word of a stream also enter them.
import { Arrivals, arrivalText } from '../client/view/arrivals.js';
import { html } from './lit.js';
import { openRoot } from './threads/start.js';

/** @typedef {import('./view_model.js').Model} Model */

const SPOKEN_MS = 3000; // how long a text stays in the live region, where a reader could otherwise find it twice

/** Serves the browsers that lack ariaNotify(). */
export const liveRegion = () => html`<div id="arrivals" class="said" aria-live="polite"></div>`;

/** @param {Model} model @param {import('../client/index.js').Message} message */
function announce(model, message) {
  /** @type {(HTMLElement & {ariaNotify?(text: string): void}) | null} */
  const region = model.dom.byId('arrivals');
  const isShown = !model.staysInThread(message) || message.thread === openRoot(model);
  if (!region || !isShown || !model.isOnScreen || document.hidden) return;
  const text = arrivalText(model, message);
  if (region.ariaNotify) return region.ariaNotify(text);
  const line = Object.assign(document.createElement('p'), { textContent: text });
  region.append(line);
  model.after(SPOKEN_MS, () => line.remove());
}

/** @param {Model} model */
export function startAnnouncements(model) {
  if (!model.showsMessages) return;
  let chat = '';
  /** @type {Arrivals | undefined} */
  let arrivals;
  model.onClose(() => arrivals?.stop());
  model.onChange(() => {
    if (chat !== model.openId) {
      chat = model.openId;
      arrivals?.stop();
      arrivals = new Arrivals(model.client, chat, (message) => announce(model, message));
    }
    for (const { lines } of [model.timeline, model.thread]) arrivals?.findStreams(lines);
  });
}
