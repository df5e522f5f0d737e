// An unsent message that returns to a composer which already has content. The composer then shows this correction, and
// afterwards its draft again. A correction is stored like a local draft, because the message has left the outbox.
import { t } from '../client/view/texts.js';
import { html, nothing } from './lit.js';
import { filesFor, focusComposer, moveFiles, takeFiles } from './media/files.js';

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('./drafts.js').Draft} Draft */

class State {
  /** @type {Set<string>} The corrections whose text is only in memory. */
  unsaved = new Set();

  /** @param {Model} model */
  constructor(model) {
    addEventListener('beforeunload', (e) => this.unsaved.size > 0 && e.preventDefault(), { signal: model.signal });
  }
}

/** Returns the chat under which a local draft with this key is stored. @param {string} key */
export const asChat = (key) => ({ id: key, draft: '', draftReplyTo: 0 });

/** @param {string} key The chat's ID, or the key of a thread's composer. */
const prefixOf = (key) => `correction\t${key}\t`;

/** Returns a composer's corrections. It shows the last one. @param {Model} model @param {string} key */
const idsOf = (model, key) => model.drafts.localKeys.filter((id) => id.startsWith(prefixOf(key))).sort();

/** @param {Model} model @param {string} id @param {Partial<Draft>} change */
function store(model, id, change) {
  const { drafts } = model;
  drafts.write(asChat(id), change);
  const { text } = drafts.get(asChat(id));
  if (!text) drafts.persist(id); // unlike writeLocally(), this keeps an empty correction in memory
  const isSaved = !text || (model.isPersistent && drafts.writeLocally(asChat(id), change));
  model.state(State).unsaved[isSaved ? 'delete' : 'add'](id);
  model.changed();
}

/** Returns the files that the correction has displaced to the composer `key`. @param {Model} model @param {string} id @param {string} key */
function remove(model, id, key) {
  model.drafts.writeLocally(asChat(id), { text: '', replyTo: 0 });
  model.state(State).unsaved.delete(id);
  moveFiles(model, id, key);
  model.changed();
}

/** Returns the correction that a composer shows, if any. @param {Model} model @param {string} key */
export function correctionIn(model, key) {
  const id = idsOf(model, key).at(-1);
  return id ? model.drafts.get(asChat(id)) : undefined;
}

/** Returns false if the composer shows no correction. @param {Model} model @param {string} key @param {Partial<Draft>} change */
export function changeCorrection(model, key, change) {
  const id = idsOf(model, key).at(-1);
  if (id) store(model, id, change);
  return Boolean(id);
}

/** Begins an empty correction, unless the composer is empty. @param {Model} model @param {import('./drafts.js').Chat} chat */
export function clearComposer(model, chat) {
  const { text, replyTo } = model.drafts.get(chat);
  if (!text.trim() && !replyTo && filesFor(model, chat.id).length === 0 && !correctionIn(model, chat.id)) return;
  const id = prefixOf(chat.id) + model.newMessageId();
  moveFiles(model, chat.id, id);
  store(model, id, {});
}

/** Deletes the composer's correction, if any, with its files. @param {Model} model @param {string} key */
export function endCorrection(model, key) {
  const id = idsOf(model, key).at(-1);
  if (!id) return;
  takeFiles(model, key);
  remove(model, id, key);
}

/** @param {Model} model @param {string} from @param {string} to */
export function moveCorrections(model, from, to) {
  for (const id of idsOf(model, from)) {
    const moved = prefixOf(to) + id.slice(prefixOf(from).length);
    const { text, replyTo } = model.drafts.get(asChat(id));
    remove(model, id, moved);
    store(model, moved, { text, replyTo });
  }
}

/** @param {Model} model @param {string} key */
export function correctionBanner(model, key) {
  if (!correctionIn(model, key) || model.edits.has(key)) return nothing;
  const discard = () => {
    endCorrection(model, key);
    focusComposer(model, key);
  };
  return html`<div class="about correction"><div class="quote"><div class="who">${t.writeAgain}</div><div class="quoted">${t.draftReturns}</div></div>
    <button class="plain" type="button" @click=${discard}>${t.discard}</button></div>`;
}
