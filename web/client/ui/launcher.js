// <parley-launcher>: a button in the corner of a page that opens the <parley-chat> inside it. Every visitor downloads
// this file, so it imports nothing until the chat is needed, and takes its texts from attributes.

const SMALL = '(max-width: 480px), (max-height: 480px)';
const BADGE_MAX = 99;
const OPEN = 'parley launcher open'; // in sessionStorage
// <parley-chat> stores unsent first messages under this prefix, and announces a new chat to other tabs on this channel.
const FIRST_MESSAGE = 'parley first';
const CREATED = 'parley chat created';
const TEXTS = {
  label: 'Chat',
  description: '',
  'close-label': 'Close',
  'unread-label': 'Unread messages',
  'error-text': 'The chat could not be loaded. Reload the page to try again.',
};

// White has more contrast than black on a color whose luminance (y) is below 0.179.
const STYLES = `
:host { position: fixed; z-index: 1000; bottom: 20px; inset-inline-end: 20px; }
@media print { :host { display: none; } }
#frame { all: initial; display: block; visibility: inherit; color-scheme: inherit;
  font: var(--parley-font-size, 16px)/1.4 var(--parley-font, system-ui, sans-serif);
  --accent: var(--parley-accent, #2a6757); --ink: #fff; }
@supports (color: color(from red xyz x y z)) {
  #frame { --white: clamp(0, (.179 - y) * 1e6, 1);
    --ink: color(from var(--accent) xyz calc(.9505 * var(--white)) var(--white) calc(1.089 * var(--white)) / 1); }
}
button, #header { background: var(--accent); color: var(--parley-accent-text, var(--ink)); }
button { display: grid; place-items: center; flex: none; padding: 0; border: 1px solid transparent; border-radius: 50%;
  font: inherit; cursor: pointer; }
button:focus-visible { outline: 2px solid; outline-offset: -5px; }
svg { width: 50%; fill: none; stroke: currentcolor; stroke-width: 2; stroke-linecap: round; stroke-linejoin: round; }
#button { width: 56px; height: 56px; box-shadow: 0 4px 16px #0005; }
#badge { position: absolute; top: -4px; inset-inline-end: -4px; min-width: 10px; padding: 0 6px; border-radius: 11px;
  background: #c4281c; color: #fff; font-size: 13px; font-weight: 600; line-height: 22px; text-align: center; pointer-events: none; }
#badge:empty, p:empty { display: none; }
#status { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%); }
dialog { inset: auto auto 72px; inset-inline-end: 0; width: 380px; height: min(600px, 100dvh - 112px); margin: 0;
  padding: 0; border: 0; border-radius: 16px; overflow: hidden; box-shadow: 0 0 0 1px #8883, 0 12px 48px #0004; }
dialog[open] { display: flex; flex-direction: column; }
@media ${SMALL} {
  dialog { position: fixed; inset: 0; width: 100%; height: 100dvh; max-width: none; max-height: none; border-radius: 0; }
  dialog.beside { top: auto; height: 50dvh; }
}
#header { display: flex; align-items: center; justify-content: space-between; padding: 12px; padding-inline-start: 20px; }
h2, p { margin: 0; font-size: 1.06em; overflow-wrap: anywhere; }
p { font-size: .85em; }
#close { width: 44px; height: 44px; background: none; color: inherit; }
#error { margin: auto; padding: 2em; text-align: center; }
::slotted(:not([slot])) { flex: 1; height: 0; }
::slotted(:not(:defined)) { display: none !important; }`;

const MARKUP = `<div id="frame">
<button id="button" part="button" type="button" aria-haspopup="dialog" aria-describedby="status">
<slot name="icon"><svg viewBox="0 0 24 24" aria-hidden="true">
<path d="M7 4h10a4 4 0 0 1 4 4v6a4 4 0 0 1-4 4H8l-5 3V8a4 4 0 0 1 4-4M8 9h8M8 13h5"/></svg></slot></button>
<span id="badge" part="badge" aria-hidden="true"></span><span id="status" role="status"></span>
<dialog id="panel" part="panel" aria-labelledby="label">
<div id="header" part="header"><div><h2 id="label"></h2><p id="description"></p></div>
<button id="close" type="button"><svg viewBox="0 0 24 24" aria-hidden="true"><path d="M5 5l14 14M19 5 5 19"/></svg></button>
</div><p id="error" role="alert"></p><slot></slot></dialog></div>`;

/** Returns undefined if the browser blocks storage. @template T @param {() => T} use */
function withStorage(use) {
  try {
    return use();
  } catch {
    return undefined;
  }
}

/** True while the page handles a click or a key outside a text field. User activation would also count typing. */
function isUserAction() {
  const { event } = window;
  const target = /** @type {Element | undefined} */ (event?.composedPath()[0]);
  return event?.isTrusted && /click|key|submit|up$|down$/.test(event.type) && !target?.matches?.(':read-write');
}

// Server-side rendering imports this module without a DOM.
const Base = globalThis.HTMLElement ?? Object;

export class ParleyLauncher extends Base {
  static observedAttributes = ['open', 'preload', ...Object.keys(TEXTS)];

  #root = this.attachShadow({ mode: 'open' });
  #panel;
  #unread = 0;
  #hasFailed = false;
  #isClicked = false;
  /** @type {BroadcastChannel | undefined} */
  #tabs;

  constructor() {
    super();
    const sheet = new CSSStyleSheet(); // a Content Security Policy does not restrict a constructed sheet
    sheet.replaceSync(STYLES);
    this.#root.adoptedStyleSheets = [sheet];
    this.#root.innerHTML = MARKUP;
    this.#panel = /** @type {HTMLDialogElement} */ (this.#byId('panel'));
    const toggle = () => {
      this.#isClicked = true; // a listener in a shadow root has no `window.event`
      this.open = !this.open;
      this.#isClicked = false;
    };
    for (const id of ['button', 'close']) this.#byId(id).addEventListener('click', toggle);
    this.#panel.addEventListener('close', () => (this.open = this.#panel.open)); // by a phone's back gesture
    this.addEventListener('keydown', (e) => {
      if (e.key === 'Escape' && !e.defaultPrevented) this.open = false;
    });
    this.addEventListener('parley-unread', ({ detail }) => {
      this.#unread = detail.count;
      this.#draw();
    });
    const changes = { subtree: true, childList: true, attributeFilter: ['chat'] };
    new MutationObserver(() => this.#preload()).observe(this, changes);
  }

  get open() {
    return this.#isSet('open');
  }
  set open(isOpen) {
    if (isOpen) this.setAttribute('open', '');
    else this.removeAttribute('open');
  }

  connectedCallback() {
    // A property that the page set before the element was defined hides the accessor.
    const { open } = this;
    if (Object.hasOwn(this, 'open') && Reflect.deleteProperty(this, 'open')) this.open = open;
    this.#unread = this.#chat?.unread ?? 0;
    if (this.#isSet('remember') && withStorage(() => sessionStorage[OPEN]) === 'true') this.open = true;
    this.#tabs = new BroadcastChannel(CREATED);
    this.#tabs.onmessage = ({ data }) => this.#follow(data);
    this.attributeChangedCallback();
  }

  disconnectedCallback() {
    this.#tabs?.close();
  }

  attributeChangedCallback() {
    if (!this.isConnected) return;
    this.#draw();
    this.#preload();
    if (this.open === this.#panel.open) return;
    if (this.open) this.#show();
    else this.#hide();
    if (this.#isSet('remember')) withStorage(() => (sessionStorage[OPEN] = this.open));
    this.dispatchEvent(
      new CustomEvent('parley-toggle', { detail: { open: this.open }, bubbles: true, composed: true }),
    );
  }

  get #chat() {
    return this.querySelector('parley-chat');
  }
  /** @param {string} id */
  #byId(id) {
    return /** @type {HTMLElement} */ (this.#root.getElementById(id));
  }
  /** Some frameworks write a boolean attribute as "true" or "false". @param {string} name */
  #isSet(name) {
    return (this.getAttribute(name) ?? 'false') !== 'false';
  }

  /** A panel that a script opens leaves the focus in the page, and on a phone also half of the screen. */
  async #show() {
    const isAsked = this.#isClicked || isUserAction();
    const isBeside = !isAsked && document.activeElement !== document.body;
    this.#panel.className = isBeside ? 'beside' : '';
    if (matchMedia(SMALL).matches && !isBeside) this.#panel.showModal();
    else if (isAsked) this.#panel.show();
    else this.#panel.open = true;
    await this.#load();
    if (isAsked && this.open && this.matches(':focus-within')) this.#chat?.focus();
  }

  #hide() {
    const hadFocus = this.matches(':focus-within');
    this.#panel.close();
    if (hadFocus) this.#byId('button').focus();
  }

  /** Only a visitor with a chat can have unread messages, and a first message from the last page must still be sent. */
  #preload() {
    const isWaiting = withStorage(() => Object.keys(localStorage).some((key) => key.startsWith(FIRST_MESSAGE)));
    if (isWaiting || this.#isSet('preload') || this.#chat?.chat || this.#chat?.getAttribute('chat')) this.#load();
  }

  /** Another tab has created a chat. A connected element follows by itself. @param {{key: string, chat: string}} created */
  #follow({ key, chat }) {
    const element = this.#chat;
    if (element?.getAttribute('chat-key') !== key || element.client || element.getAttribute('chat')) return;
    element.setAttribute('chat', chat);
    element.dispatchEvent(new CustomEvent('parley-open', { detail: { chat }, bubbles: true, composed: true }));
  }

  async #load() {
    try {
      if (!customElements.get('parley-chat')) await import('@parley/client/ui');
      this.#hasFailed = false;
    } catch (error) {
      this.#hasFailed = true;
      this.dispatchEvent(new CustomEvent('parley-error', { detail: { error }, bubbles: true, composed: true }));
    }
    this.#draw();
  }

  #draw() {
    const text = (/** @type {keyof typeof TEXTS} */ name) => this.getAttribute(name) || TEXTS[name];
    const count = this.open ? 0 : this.#unread;
    const contents = {
      label: text('label'),
      description: text('description'),
      badge: count > BADGE_MAX ? `${BADGE_MAX}+` : String(count || ''),
      status: count ? `${text('unread-label')}: ${count}` : '',
      error: this.#hasFailed ? text('error-text') : '',
    };
    for (const [id, content] of Object.entries(contents))
      if (this.#byId(id).textContent !== content) this.#byId(id).textContent = content; // announces only changes
    this.#byId('button').setAttribute('aria-label', text('label'));
    this.#byId('button').setAttribute('aria-expanded', String(this.open));
    this.#byId('close').setAttribute('aria-label', text('close-label'));
  }
}

if (globalThis.customElements && !customElements.get('parley-launcher'))
  customElements.define('parley-launcher', ParleyLauncher);
