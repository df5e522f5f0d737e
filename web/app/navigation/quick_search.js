// The groups, channels and messages that the field above the chat list suggests after the people.
import { icon } from '../icons.js';
import { html } from '../lit.js';
import { openChat } from '../open.js';
import { avatarOf } from '../text.js';
import { t } from '../../client/view/texts.js';
import { MessageSearch } from '../../client/view/message_search.js';
import { openSearch } from '../threads/open_search.js';
import { foundMessage, marked } from '../threads/search.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../types.js').Suggestion} Suggestion */

const SHOWN = 5; // of each kind

export class QuickSearch extends MessageSearch {
  #model;

  /** @param {Model} model @param {() => boolean} isShown */
  constructor(model, isShown) {
    super(model, SHOWN, isShown);
    this.#model = model;
  }

  /** @returns {Suggestion[]} */
  get chatSuggestions() {
    const model = this.#model;
    // A direct chat with another user is already suggested as a person.
    const chats = this.chats.filter(({ kind, peer }) => kind === 'group' || peer === model.me);
    return chats.slice(0, SHOWN).map((chat) => ({
      key: `chat ${chat.id}`,
      heading: t.chats,
      content: html`${avatarOf(model, chat)}<span><b dir="auto">${marked(this.words, model.titleOf(chat))}</b> <small>${
        chat.channel ? t.aChannel : chat.peer || t.groupOf(model.members.countOf(chat))
      }</small></span>`,
      take: () => openChat(model, chat.id),
    }));
  }

  /** @returns {Suggestion[]} */
  get suggestions() {
    const model = this.#model;
    const { words } = this;
    const messages = this.found.slice(0, SHOWN).flatMap((message) => {
      const chat = model.client.chat(message.chat);
      if (!chat) return [];
      return {
        key: `message ${chat.id} ${message.seq}`,
        heading: t.messages,
        content: html`${avatarOf(model, chat)}<span class="found">${foundMessage(model, this, chat, message)}</span>`,
        take: () => openChat(model, chat.id, message.seq),
      };
    });
    const all = {
      key: 'all results',
      content: html`<div class="avatar other">${icon('search')}</div><span>${t.allResults}</span>`,
      take: () => openSearch(model, false, words),
    };
    const isCut = this.chats.length > SHOWN || (messages.length > 0 && this.hasMore);
    return [...this.chatSuggestions, ...messages, ...(isCut ? [all] : [])];
  }
}
