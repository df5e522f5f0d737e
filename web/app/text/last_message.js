// Finds the message that the chat list previews. This is the chat's last one, unless the user has removed that one with
// "Delete for me". Does not use the DOM.
import { findMessage } from '../../client/view/find_message.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Message} Message */

const LOOK_BACK = 50; // messages

class State {
  /** @type {Map<string, {before: number, message?: Message}>} Chat ID -> the search for an earlier message. */
  searches = new Map();

  /** @param {Model} model */
  constructor(model) {
    model.listen('changed', ({ chat, seq }) => {
      if (this.searches.get(chat)?.message?.seq !== seq) return;
      this.searches.delete(chat);
      model.redraw();
    });
    const forgetAll = () => {
      if (this.searches.size > 0) model.redraw();
      this.searches.clear();
    };
    model.listen('gap', forgetAll);
    model.listen('connection', ({ live }) => void (live && forgetAll()));
  }
}

/**
 * Returns nothing while an earlier message is loading, or if there is none.
 * @param {Model} model
 * @param {import('../../client/index.js').Chat} chat
 */
export function lastVisible(model, { id, last }) {
  if (!last?.hidden) return last;
  const { searches } = model.state(State);
  if (searches.get(id)?.before === last.seq) return searches.get(id)?.message;
  const search = { before: last.seq };
  searches.set(id, search);
  model.keepLoading(`preview ${id}`, async () => {
    if (searches.get(id) !== search) return;
    const page = await model.client.history(id, { before: last.seq, limit: LOOK_BACK, messagesOnly: true });
    Object.assign(search, { message: findMessage(page, ({ hidden }) => !hidden) });
    model.redraw();
  });
}
