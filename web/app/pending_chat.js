// A chat that the user's first message will create. The views show a placeholder for it, with the ordinary composer.
// Its draft and its first messages are stored under the placeholder's ID, so the next page continues with them.
import { DEFAULT_RULES } from '../client/chats.js';
import { moveDraft } from './composer.js';
import { FirstMessages, isLost } from './first_messages.js';
import { asAttachments, chooseAgain, takeFiles, uploadAndSend } from './media/files.js';

/** @typedef {import('./view_model.js').Model} Model */
/** @typedef {import('./first_messages.js').FirstMessage} FirstMessage */
/** @typedef {import('./media/files.js').Chosen} Chosen */
/** @typedef {import('../client/index.js').Chat & {pending?: PendingChat}} ShownChat A chat, or a placeholder. */
/**
 * @typedef {object} Target
 * @property {string} [peer] The other user of a direct chat, which the server creates.
 * @property {string} [name] Distinguishes the user's other pending chats.
 * @property {boolean} [isShared] The name means the same chat on every page of the site.
 * @property {() => boolean} [isRepeatable] The page allows calls of `create` that do not follow the user's action.
 * @property {(first: {body: string, clientMsgId: string}) => Promise<string>} [create] Required without `peer`.
 * @property {(chat: string) => void} [open] Called when a message to the created chat has been sent.
 * @property {(error: unknown) => void} report
 */

/** A chat's own ID contains no space. @param {Pick<Target, 'peer' | 'name' | 'isShared'>} target */
export const placeholderId = ({ peer, name, isShared }) =>
  peer ? `to ${peer}` : `${isShared ? 'key' : 'new'} ${name}`;

const OFFLINE_POLL_MS = 250;

const thisPage = () => location.pathname + location.search + location.hash;

export class PendingChat {
  /** The chat's ID, once it is known. */
  created = '';
  /** The placeholder's draft belongs in the next chat that opens. */
  isDraftLoose = false;
  #model;
  #target;
  #stored;
  /** @type {Promise<void> | undefined} The user can send further messages while the chat is being created. */
  #creating;
  #endWait = () => {};

  /** @param {Model} model @param {Target} target */
  constructor(model, target) {
    const { peer = '' } = target;
    this.#model = model;
    this.#target = target;
    this.placeholder = /** @type {ShownChat} */ (
      /** @type {Partial<ShownChat>} */ ({
        id: placeholderId(target),
        kind: peer ? 'direct' : 'group',
        peer,
        title: '',
        role: 'member',
        rules: DEFAULT_RULES,
        pinnedMessages: /** @type {number[]} */ ([]),
        draft: '',
        draftReplyTo: 0,
        pending: this,
      })
    );
    this.#stored = new FirstMessages(model, this.placeholder.id);
    // Another tab or element may be the one that sends these messages.
    for (const message of this.#stored.readAll()) this.#learnChat(message);
    this.#stored.resume(
      (message, files) => this.#resume(message, files),
      (message) => this.#canRepeat(message),
    );
  }

  /** Sends the waiting messages to this chat, which may have been created elsewhere. @param {string} chat */
  adopt(chat) {
    this.created = chat;
    this.#endWait();
  }

  /** Moves the text and files in the placeholder's composer to the chat's. @param {ShownChat} chat */
  moveDraftTo(chat) {
    this.isDraftLoose = false;
    moveDraft(this.#model, this.placeholder, chat);
  }

  /** Sends a message with the files in the composer. @param {FirstMessage['fields']} fields */
  send(fields) {
    const { peer } = this.#target;
    const files = takeFiles(this.#model, this.placeholder.id);
    const where = peer ? { chat: undefined, to: peer } : { chat: this.created || fields.chat };
    const message = {
      id: this.#model.newMessageId(),
      fields: { ...fields, ...where },
      atMs: Date.now(),
      page: thisPage(),
    };
    const deliver = () => this.#deliver(message, files);
    // The client's own outbox stores a text to a user. In the web app, media/files.js stores a message with files.
    if (!this.#model.isEmbedded || (peer && files.length === 0)) deliver();
    else this.#stored.keep(message, files, deliver);
  }

  /** The `createChat` of another page may be about another product or recipient. @param {FirstMessage} message */
  #isOwn(message) {
    return this.#target.isShared || message.page === thisPage();
  }

  /** @param {FirstMessage} message */
  #canRepeat(message) {
    return this.#isOwn(message) && this.#target.isRepeatable?.();
  }

  /** @param {FirstMessage} message */
  #learnChat(message) {
    const { chat } = message.fields;
    if (chat && chat !== this.placeholder.id && this.#isOwn(message)) this.created ||= chat;
  }

  /** @param {FirstMessage} message @param {Chosen[]} files */
  async #resume(message, files) {
    if (isLost(message, files)) return this.#giveUp(message);
    this.#learnChat(message);
    const isWaiting = message.fields.chat === this.placeholder.id;
    const canSend = !isWaiting || this.#canRepeat(message);
    return canSend ? this.#deliver(message, files) : this.#takeBack(message, files);
  }

  /** Returns a message to the composer. @param {FirstMessage} message @param {Chosen[]} files */
  #takeBack(message, files) {
    const { drafts } = this.#model;
    const text = [drafts.get(this.placeholder).text, message.fields.body].filter(Boolean).join('\n');
    drafts.writeLocally(this.placeholder, { text });
    chooseAgain(this.#model, this.placeholder.id, files);
    this.isDraftLoose = true;
    this.#model.changed();
    return this.#giveUp(message);
  }

  /** Lets later messages pass one that will not be sent. @param {FirstMessage} message */
  #giveUp({ id }) {
    this.#model.unsent.order.release(id);
    return true;
  }

  /**
   * @param {FirstMessage} message
   * @param {Chosen[]} files
   * @returns {Promise<boolean>} False if the element was removed first, and the message must stay stored.
   */
  async #deliver(message, files) {
    const model = this.#model;
    const { id, fields } = message;
    try {
      if (fields.chat === this.placeholder.id) fields.chat = await this.#awaitChat(message, files);
      if (fields.chat === '' || model.client.connection.erased) return false;
      this.#stored.update(message);
      if (model.signal.aborted && model.client.connection.state === 'closed') return false;
      const isSent = await (files.length > 0
        ? uploadAndSend(model, id, fields, files, model.isEmbedded)
        : model.send(id, fields));
      if (model.signal.aborted) return Boolean(isSent);
      const error = [...model.unsent.items, ...model.client.pending].find((item) => item.id === id)?.error;
      if (error && !fields.attachments && files.length === 0) throw error; // failed files stay in their bubble
      if (fields.chat === this.created) this.#target.open?.(this.created);
      return true;
    } catch (error) {
      if (model.signal.aborted) return false;
      model.unsent.discard(id).catch(() => {});
      if (model.client.connection.erased) return true;
      this.#target.report(error);
      return this.#takeBack(message, files);
    }
  }

  /**
   * Shows the message until the chat exists.
   * @param {FirstMessage} message
   * @param {Chosen[]} files
   * @returns {Promise<string>} The chat's ID, or '' if the message was withdrawn or the element was removed.
   */
  async #awaitChat(message, files) {
    const { unsent, client, signal } = this.#model;
    const fields = { ...message.fields, attachments: files.length > 0 ? asAttachments(files) : undefined };
    const item = { ...message, type: 'send', fields, chosen: files };
    const body = fields.body || files.map(({ name }) => name).join(', ');
    let isWithdrawn = false;
    if (!message.isOffered) unsent.stoppers.set(message.id, () => (isWithdrawn = true));
    unsent.items.push(item);
    this.#model.changed();
    try {
      while (!this.created && !isWithdrawn && !signal.aborted && !client.connection.erased) {
        this.#creating ??= this.#tryCreate(message, body).finally(() => (this.#creating = undefined));
        await this.#creating;
      }
    } catch (error) {
      if (!isWithdrawn) throw error;
    } finally {
      unsent.stoppers.delete(message.id);
      unsent.items = unsent.items.filter((one) => one !== item);
    }
    return isWithdrawn ? '' : this.created;
  }

  /** A repeatable call only pauses while there is no connection. @param {FirstMessage} message @param {string} body */
  #tryCreate(message, body) {
    const { client, unsent } = this.#model;
    const mustWait = () => this.#target.isRepeatable?.() && !(client.connection.live && navigator.onLine);
    return new Promise((done, fail) => {
      this.#endWait = () => done(undefined);
      if (mustWait()) return void setTimeout(done, OFFLINE_POLL_MS);
      message.isOffered = true;
      this.#stored.update(message);
      unsent.stoppers.delete(message.id);
      this.#model.changed();
      this.#target.create?.({ body, clientMsgId: message.id }).then(
        (chat) => this.adopt(this.created || chat),
        (error) => (mustWait() ? done(undefined) : fail(error)),
      );
    });
  }
}
