// The base class of the elements: their properties, login and lifetime. An element has a model from the time that it is
// in a page and has a client, until it is removed or its user changes.
import { offlineNote } from '../connection.js';
import { eraseFirstMessages } from '../first_messages.js';
import { errorMessage } from '../../client/view/format.js';
import { html, nothing, render } from '../lit.js';
import { spinner } from '../text.js';
import { direction, language, t } from '../../client/view/texts.js';
import { unreadThreads } from '../threads/start.js';
import { isAmbiguous, learnUser, userOf } from '../token_user.js';
import { Model } from '../view_model.js';
import { borrowClient, loginKey } from './clients.js';
import { watchColors } from './colors.js';
import { clientDefaults } from './defaults.js';
import { Focus, shareInput } from './input.js';
import { startViews } from './start.js';
import { styles } from './styles.js';
import { isInDoubt, isRefused, storageOf, storagesOf } from './tenant.js';

/** @typedef {import('../../client/index.js').Client} Client */
/** @typedef {string | import('../../client/index.js').TokenCallback} Token */

/** The attribute `no-NAME` turns a feature off. */
const FEATURES =
  'emoji events files formulas header info previews reactions receipts replies search threads typing voice'.split(' ');
/** These features are off without the attribute `NAME`. */
const OPTIONAL = ['clear-chat', 'delete-group', 'directory', 'mark-read', 'moderation', 'polls', 'profiles'];
const RETRY_MS = 1000; // first delay after the token function fails; doubles on each failure
const RETRY_MAX_MS = 30000;
const TOKEN_MS = 30000; // the token function's time limit, as in the SDK
const TEMPORARY = ['offline', 'busy', 'rate_limited', 'unavailable']; // errors after which a fixed token is retried
const REJECTIONS = ['unauthorized', 'token_expired'];

/** @param {() => string | Promise<string>} fetchToken @returns {Promise<string>} */
async function inTime(fetchToken) {
  let timer = 0;
  const timeout = new Promise((_, fail) => {
    timer = window.setTimeout(() => fail(new Error(`the token function timed out after ${TOKEN_MS} ms`)), TOKEN_MS);
  });
  try {
    return await Promise.race([fetchToken(), timeout]);
  } finally {
    clearTimeout(timer);
  }
}

// Server-side rendering imports this module without a DOM.
const Base = globalThis.HTMLElement ?? Object;

export class ParleyElement extends Base {
  static observedAttributes = [
    'url',
    'token',
    'chat',
    'peer',
    'lazy',
    'chat-key',
    'for',
    'theme',
    'threads',
    'thread',
    ...OPTIONAL,
    ...FEATURES.map((name) => `no-${name}`),
  ];

  #root = this.attachShadow({ mode: 'open', delegatesFocus: true });
  #focus = new Focus(this.#root);
  #applyColors;
  /** @type {Model | undefined} */
  #model;
  /** @type {Client | undefined} */
  #client;
  /** @type {Token | undefined} */
  #token;
  /** @type {Client | string | undefined} The client or the login key that the model was created for. */
  #login;
  #lastToken = '';
  #isTokenRejected = false; // by the client, or when the element asked the server for the user ID
  #attempt = 0; // a login that is no longer the latest attempt is abandoned
  #retry = 0;
  /** @type {Client | undefined} The client that the element has created or shares. */
  #borrowed;
  /** @type {(() => unknown)[]} Called when the login ends. */
  #releases = [];
  #problem = '';
  #logged = '';
  /** @type {number | undefined} */
  #unread;
  /** @type {Model['selectActions']} */
  #actions;

  constructor() {
    super();
    this.#root.adoptedStyleSheets = [styles()];
    this.#applyColors = watchColors(this.#root);
  }

  // ---- properties ----

  /** The client that was set, or else the one that the element has created. */
  get client() {
    return this.#client ?? this.#borrowed;
  }
  set client(client) {
    this.#client = client;
    this.#logIn();
  }
  get token() {
    return this.#token;
  }
  set token(token) {
    if (token === this.#token) return;
    this.#token = token;
    this.#logIn();
  }
  get url() {
    return this.getAttribute('url') ?? clientDefaults().url ?? '';
  }
  set url(url) {
    this.reflect('url', url);
  }
  get chat() {
    return this.getAttribute('chat') ?? '';
  }
  set chat(id) {
    this.reflect('chat', id);
  }
  get actions() {
    return this.#actions;
  }
  set actions(hook) {
    this.#actions = hook;
    this.refresh();
  }
  get unread() {
    return this.#unread ?? 0;
  }

  /** @param {FocusOptions} [options] */
  focus(options) {
    this.#focus.request(options);
  }

  // ---- lifetime ----

  connectedCallback() {
    // A property that the page set before the element was defined hides the accessor.
    for (const [name, value] of Object.entries(this))
      if (name in Object.getPrototypeOf(this) && Reflect.deleteProperty(this, name)) Reflect.set(this, name, value);
    // Moving an element resets its scrolling.
    if (this.#model?.isFollowed && this.#model.openId && !this.#model.isMoving) {
      this.#model.place ||= 'end';
      this.#model.changed();
    }
    this.#logIn();
  }
  disconnectedCallback() {
    for (const dialog of this.#root.querySelectorAll('dialog')) dialog.close(); // a moved dialog is no longer modal
    this.#logIn();
  }
  /** @param {string} name @param {string | null} old @param {string | null} value */
  attributeChangedCallback(name, old, value) {
    if (old === value) return;
    if (name === 'token') this.token = value ?? undefined;
    else if (name === 'url' || name === 'threads') this.#logIn();
    else this.refresh();
  }

  /** Creates, replaces or closes the model, so that it matches the properties. */
  async #logIn(retryMs = RETRY_MS) {
    const attempt = ++this.#attempt;
    clearTimeout(this.#retry);
    await null; // the page may set further properties, or insert the element elsewhere
    if (attempt !== this.#attempt) return;
    if (!this.isConnected || !(this.#client || (this.url && this.#token))) return this.#stop();
    if (!this.#model) this.#draw();
    try {
      const token = this.#client ? '' : await this.#fetchToken();
      if (attempt === this.#attempt) await this.#connect(token);
    } catch (error) {
      if (attempt !== this.#attempt) return;
      this.#stop();
      if (typeof this.#token === 'function' || TEMPORARY.includes(Object(error).name))
        this.#retry = window.setTimeout(() => this.#logIn(Math.min(2 * retryMs, RETRY_MAX_MS)), retryMs);
      this.report(error);
    }
  }

  get #server() {
    return { url: this.url, hasThreads: this.isSet('threads') };
  }

  async #fetchToken() {
    const source = this.#token ?? '';
    const args = this.#isTokenRejected ? [{ rejected: true }] : [];
    const token = typeof source === 'function' ? await inTime(() => Reflect.apply(source, this, args)) : source;
    this.#isTokenRejected = false;
    try {
      if (!userOf(this.url, token)) await learnUser(this.url, token);
    } catch (error) {
      this.#isTokenRejected = REJECTIONS.includes(Object(error).name);
      throw error;
    }
    this.#lastToken = token;
    return token;
  }

  /** Logs in again if the user ID came from the wrong claim. @param {Client} client It has refused its token. */
  async #correctUser(client) {
    const { url, user, connection } = client;
    const token = this.#lastToken;
    await learnUser(url, token).catch(() => {});
    if (client !== this.#borrowed) return;
    if (userOf(url, token) === user) this.report(connection.error);
    else this.#logIn();
  }

  /**
   * The page's user may have changed, for example in another tab.
   * @param {unknown} login The client's login key.
   * @param {{rejected?: boolean}} [reason]
   */
  async #renewToken(login, reason) {
    if (reason?.rejected) this.#isTokenRejected = true;
    try {
      const token = await this.#fetchToken();
      if (loginKey(this.#server, token) === login) return token;
    } catch (error) {
      this.report(error);
      throw error;
    }
    this.#logIn();
    throw new Error('the token is for another user');
  }

  /** @param {string} token Unused if the page has set a client. */
  async #connect(token) {
    const login = this.#client ?? loginKey(this.#server, token);
    if (login !== this.#login) {
      this.#stop();
      this.#login = login;
      if (this.#client) this.#follow(this.#client);
      else {
        const { client, release } = borrowClient(this.#server, token, (reason) => this.#renewToken(login, reason));
        this.#borrowed = client;
        this.#releases.push(release);
        this.#follow(client);
      }
    }
    await this.client?.connect();
  }

  /** Keeps a model for the client's tenant, which may be known only later. @param {Client} client */
  #follow(client) {
    const update = () => {
      if (isRefused(client)) return this.#closeModel();
      const storage = storageOf(client) ?? this.#model?.tenantStorage ?? '';
      if (storage === this.#model?.tenantStorage || isInDoubt(client)) return;
      this.#closeModel();
      this.#start(client, storage);
    };
    const stop = client.on('connection', ({ state, error, erased }) => {
      if (!erased) update();
      if (state === 'online') this.#problem = this.#logged = '';
      else if (isRefused(client) && this.#borrowed && isAmbiguous(this.#lastToken)) this.#correctUser(client);
      else if (error && (error.code || state === 'closed')) this.report(error);
      else if (state === 'offline' && !this.#model) {
        this.#problem = t.noConnection;
        this.#draw();
      }
    });
    this.#releases.unshift(stop);
    update();
  }

  /** @param {Client} client @param {string} storage */
  #start(client, storage) {
    const model = new Model({ requestChat: (chat, peer) => this.emit('parley-open', { chat, ...(peer && { peer }) }) });
    this.#model = model;
    model.dom.add(this.#root);
    model.onChange(() => {
      this.update(model);
      this.#focus.retry();
      if (model.isListed) this.#setUnread(this.countUnread(model));
    });
    model.bindClient(client, storage);
    model.listen('connection', ({ erased }) => {
      if (!erased) return;
      model.clearStorage();
      eraseFirstMessages(model.owner);
      storagesOf(client).release(storage);
    });
    shareInput(model, this.#root);
    this.#focus.start(model);
    this.prepare(model);
    this.refresh();
    this.#draw();
    startViews(model);
  }

  #stop() {
    this.#login = this.#borrowed = undefined;
    this.#closeModel();
    for (const release of this.#releases.splice(0)) release();
  }

  #closeModel() {
    for (const dialog of this.#root.querySelectorAll('dialog')) dialog.close();
    this.#model?.close();
    this.#model = undefined;
    this.#problem = '';
    render(nothing, this.#root);
    if (this.#unread) this.#setUnread(0);
  }

  // ---- rendering ----

  #draw() {
    const model = this.#model;
    const isEnded = this.#problem && (!model || model.client.connection.state === 'closed');
    const problem = isEnded
      ? html`<p class="lost" role="alert">${this.#problem}</p>`
      : model
        ? offlineNote(model)
        : spinner();
    render(
      html`<div id="frame" tabindex="-1" class="frame embedded" lang=${language} dir=${direction}>
        ${problem}${model && this.view(model)}<p id="notice" class="notice" role="status">${model?.toast}</p>
        <dialog id="popup" class="popup" part="popup"></dialog><dialog id="viewer" class="viewer"></dialog><slot name="tab-exit"></slot></div>`,
      this.#root,
    );
    this.#applyColors();
  }

  /** @param {number} count */
  #setUnread(count) {
    if (count === this.#unread) return;
    this.#unread = count;
    this.emit('parley-unread', { count });
  }

  // ---- for subclasses ----

  /** @protected @param {string} type @param {unknown} detail */
  emit(type, detail) {
    this.dispatchEvent(new CustomEvent(type, { detail, bubbles: true, composed: true }));
  }
  /** Some frameworks write a boolean attribute as "true" or "false". @protected @param {string} name */
  isSet(name) {
    return (this.getAttribute(name) ?? 'false') !== 'false';
  }
  /** @protected @param {Model} model */
  countUnread(model) {
    return (model.chat?.unread ?? 0) + unreadThreads(model, model.openId).length;
  }
  /** Sets up a model that the element has created. @protected @param {Model} _model */
  prepare(_model) {}
  /** Returns the element's content. @protected @param {Model} _model @returns {unknown} */
  view(_model) {
    return nothing;
  }
  /** Renders after the model has changed. @protected @param {Model} _model */
  update(_model) {
    this.#draw();
  }
  /** Applies the attributes and renders everything again. @protected */
  refresh() {
    if (!this.#model) return;
    this.#model.disabled = new Set([
      ...FEATURES.filter((name) => this.isSet(`no-${name}`)),
      ...OPTIONAL.filter((name) => !this.isSet(name)),
    ]);
    this.#model.selectActions = this.#actions ?? undefined;
    this.#model.redraw();
  }
  /**
   * Reports an error to the developer. Returns the text for the user, which is shown if the session has ended.
   * @protected
   * @param {unknown} error
   */
  report(error) {
    const { name, message = String(error), code } = Object(error);
    const { unavailable } = t.problems;
    const isAboutToken = [...REJECTIONS, 'wrong_user'].includes(name); // only the page can fix that
    this.#problem = isAboutToken ? unavailable : errorMessage({ name, message, code: Number(code ?? 0) }, unavailable);
    if (message !== this.#logged) console.error(`<${this.localName}>: ${message}`);
    this.#logged = message;
    if (this.#model) this.#model.changed();
    else this.#draw();
    this.emit('parley-error', { error });
    return this.#problem;
  }
  /** @protected @param {string} name @param {string | null | undefined} value */
  reflect(name, value) {
    if (value) this.setAttribute(name, value);
    else this.removeAttribute(name);
  }
}
