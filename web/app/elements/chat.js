// <parley-chat>: one conversation, with its composer and side panel.
import { resizeTextarea } from '../composer.js';
import { chatView, renderKeepingScroll } from '../conversation.js';
import { errorMessage } from '../../client/view/format.js';
import { html } from '../lit.js';
import { unsentMessages } from '../media/files.js';
import { PendingChat, placeholderId } from '../pending_chat.js';
import { showToast, spinner } from '../text.js';
import { importModule, OnDemand } from '../text/on_demand.js';
import { t } from '../../client/view/texts.js';
import { openThread, selectedThreads } from '../threads/start.js';
import { Cards } from './cards.js';
import { ParleyElement } from './element.js';
import { isTemporary } from '../../client/view/retry.js';

/** @typedef {import('../view_model.js').Model} Model */

const VISIBLE_MIN = 0.01; // the share of the element that must be in view; a collapsed parent touches its edge
// Tells the site's other tabs that the chat with a `chat-key` exists. launcher.js listens too.
const CREATED = 'parley chat created';

/** @type {OnDemand<typeof import('./launcher_alerts.js')>} */
const alerts = new OnDemand((query) => importModule(() => import('./launcher_alerts.js'), query));

/** The search for the chat that the attributes name. */
class Lookup {
  key = '';
  isAsked = false;
  problem = '';
}

class State {
  /** @type {PendingChat | undefined} Set if a first message can create a chat, also while another chat is shown. */
  pending;
  hadChat = false;
  unsentTo = ''; // the peer has had an unsent first message, which only a placeholder can show
  hasAlerts = false;
  /** @type {BroadcastChannel | undefined} */
  tabs;
}

export class ParleyChat extends ParleyElement {
  /** @type {Partial<Pick<import('../../client/ui/index.js').ParleyChat, 'renderMessage' | 'renderExtra' | 'createChat'>>} */
  #hooks = {};

  /** The user whose direct chat is shown, unless `chat` is set. */
  get peer() {
    return this.getAttribute('peer') ?? '';
  }
  set peer(user) {
    this.reflect('peer', user);
  }
  get renderMessage() {
    return this.#hooks.renderMessage;
  }
  set renderMessage(hook) {
    this.#hooks.renderMessage = hook;
    this.refresh();
  }
  get renderExtra() {
    return this.#hooks.renderExtra;
  }
  set renderExtra(hook) {
    this.#hooks.renderExtra = hook;
    this.refresh();
  }
  get createChat() {
    return this.#hooks.createChat;
  }
  set createChat(hook) {
    this.#hooks.createChat = hook;
    this.refresh();
  }

  /** @param {Model} model */
  prepare(model) {
    model.cards = new Cards(model, this);
    model.isOnScreen = false;
    const observer = new IntersectionObserver(
      (entries) => {
        model.isOnScreen = entries[entries.length - 1].intersectionRatio >= VISIBLE_MIN;
        if (model.isOnScreen) resizeTextarea(model); // a hidden element cannot measure its draft
        model.changed();
      },
      { threshold: VISIBLE_MIN },
    );
    observer.observe(this);
    model.onClose(() => observer.disconnect());
    // No observer reports that the page has made the element visible with `visibility` or `opacity`.
    model.dom.on('focusin', () => model.changed());
    this.addEventListener('pointerenter', () => model.changed(), { signal: model.signal });
    model.listen('connection', ({ live }) => {
      if (!live) model.state(Lookup).isAsked = false;
    });
  }

  /** @param {Model} model */
  update(model) {
    this.#openWanted(model);
    this.#openWantedThread(model);
    renderKeepingScroll(model, () => super.update(model));
    model.cards?.removeUnused();
    this.#loadAlerts(model);
  }

  /** @param {Model} model */
  view(model) {
    if (model.shownChat || !(this.chat || this.peer)) return chatView(model);
    const { problem } = model.state(Lookup);
    const isLoading = !problem && !model.wasOffline && model.client.connection.state !== 'closed';
    return html`<p class="nothing" role="status">${problem}</p>${isLoading ? spinner() : ''}`;
  }

  get #chatKey() {
    return this.getAttribute('chat-key') ?? '';
  }

  /** @param {Model} model */
  async #loadAlerts(model) {
    const state = model.state(State);
    const launcher = !state.hasAlerts && this.closest('parley-launcher:is([preview], [sound]):defined');
    if (!launcher) return;
    state.hasAlerts = true;
    const loaded = await alerts.load();
    state.hasAlerts = Boolean(loaded);
    loaded?.startAlerts(model, /** @type {HTMLElementTagNameMap['parley-launcher']} */ (launcher));
  }

  /** Opens the chat that the attributes name, as soon as the client has it. @param {Model} model */
  #openWanted(model) {
    const { client } = model;
    const { chat, peer } = this;
    const id = (chat ? client.chat(chat) : peer ? client.directWith(peer) : undefined)?.id ?? '';
    if (id !== model.openId) {
      for (const dialog of model.dom.all('dialog')) dialog.close(); // they belong to the previous chat
      model.panel = '';
      model.open(id);
    }
    const lookup = model.state(Lookup);
    const key = `${chat} ${peer}`;
    if (key !== lookup.key) Object.assign(lookup, new Lookup(), { key });
    this.#updatePending(model);
    const isMissing = !model.shownChat && (chat || peer);
    if (isMissing && client.connection.live && !lookup.isAsked)
      model.keepLoading('lookup', async () => key === lookup.key && !model.shownChat && this.#askServer(model, lookup));
  }

  /** Opens the thread that the attribute or a list names, once its chat is open. @param {Model} model */
  #openWantedThread(model) {
    const selected = selectedThreads.get(model.client);
    const root = selected?.chat === model.openId ? selected.thread : Number(this.getAttribute('thread'));
    if (!root || !model.chat || !model.has('threads')) return;
    selectedThreads.delete(model.client);
    this.removeAttribute('thread'); // the user can close the panel
    openThread(model, root);
  }

  /** Shows the pending chat until its real chat opens, and then moves the draft there. @param {Model} model */
  #updatePending(model) {
    const state = model.state(State);
    const { chat, peer } = this;
    const isShared = this.#chatKey !== '';
    const target = { peer, name: this.#chatKey || this.id, isShared };
    if (peer && !model.chat && unsentMessages(model).some(({ fields }) => fields.to === peer)) state.unsentTo = peer;
    const isLazyPeer = (this.isSet('lazy') && model.canCreateChats) || state.unsentTo === peer;
    const isLazy = peer ? isLazyPeer : this.createChat || (isShared && chat);
    const isSame = state.pending?.placeholder.id === placeholderId(target) && !(state.hadChat && !chat);
    if (!isLazy) state.pending = undefined;
    else if (!isSame) state.pending = this.#newPending(model, target);
    state.hadChat = chat !== '';
    const { pending } = state;
    const wasShown = pending && model.placeholder === pending.placeholder;
    // The client receives a chat a moment after the page has created it.
    const isShown = !model.chat && (!chat || (wasShown && chat === pending.created));
    model.placeholder = isShown ? pending?.placeholder : undefined;
    if (!pending) return;
    if (isShared && chat && !peer && chat !== pending.created) {
      pending.adopt(chat);
      this.#announce(model, chat); // the page that created it may have unloaded first
    }
    // A page may name the user's existing chat only after the user has begun to type.
    if (wasShown) pending.isDraftLoose = !pending.created;
    const isItsChat = peer ? model.chat?.peer === peer : pending.isDraftLoose || chat === pending.created;
    if (model.chat && isItsChat) pending.moveDraftTo(model.chat);
  }

  /** @param {Model} model @param {{peer: string, name: string, isShared: boolean}} target */
  #newPending(model, target) {
    const state = model.state(State);
    if (target.isShared) state.tabs ??= this.#listenToTabs(model);
    /** @type {PendingChat} */
    const pending = new PendingChat(model, {
      ...target,
      isRepeatable: () => target.isShared || this.isSet('resend'),
      create: async (first) => {
        const chat = await this.createChat?.(first);
        if (typeof chat !== 'string' || !chat) throw new TypeError("createChat must return the chat's ID as a string");
        if (pending === state.pending) this.#announce(model, chat);
        return chat;
      },
      open: (chat) => pending === state.pending && this.#openCreated(model, chat),
      report: (error) => showToast(model, this.report(error)),
    });
    return pending;
  }

  /** @param {Model} model */
  #listenToTabs(model) {
    const tabs = new BroadcastChannel(CREATED);
    tabs.onmessage = ({ data: { owner, key, chat } }) => {
      if (owner !== model.owner || !key || key !== this.#chatKey || !model.placeholder) return;
      model.placeholder.pending?.adopt(chat);
      this.#openCreated(model, chat);
    };
    model.onClose(() => tabs.close());
    return tabs;
  }

  /** @param {Model} model @param {string} chat */
  #announce(model, chat) {
    if (!model.signal.aborted) model.state(State).tabs?.postMessage({ owner: model.owner, key: this.#chatKey, chat });
  }

  /** @param {Model} model @param {string} chat */
  #openCreated(model, chat) {
    if (model.signal.aborted || this.chat || this.peer) return; // the page has moved on
    this.chat = chat;
    this.emit('parley-open', { chat });
  }

  /** Creates the direct chat, or looks for a public chat. @param {Model} model @param {Lookup} lookup */
  async #askServer({ client, signal, canCreateChats }, lookup) {
    const { chat, peer } = this;
    const { key } = lookup;
    lookup.isAsked = true;
    try {
      const found = await (chat ? client.peek({ chat }) : client.createDirect(peer));
      if (key === lookup.key && 'role' in found && found.role === 'none') lookup.problem = t.chatNotFound;
      this.refresh();
    } catch (error) {
      if (signal.aborted || key !== lookup.key) return;
      const isMissing = !isTemporary(error) && (chat || !canCreateChats);
      lookup.problem = isMissing ? t.chatNotFound : errorMessage(/** @type {Error} */ (error));
      this.report(error);
      throw error;
    }
  }
}

if (globalThis.customElements && !customElements.get('parley-chat')) customElements.define('parley-chat', ParleyChat);
