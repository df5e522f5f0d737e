// The identities of other users: comparing them, and warning about members whose identity has changed or is missing.
import { html } from '../lit.js';
import { openMenu } from '../popup.js';
import { openList } from '../popup_views.js';
import { showError } from '../text.js';
import { t } from '../../client/view/texts.js';
import { keyText, openForm } from './dialog.js';

/** @typedef {import('../../client/index.js').Chat} Chat */
/** @typedef {import('../../client/index.js').Identity} Identity */

const SHOWN_MAX = 3; // users in the notices of one kind
const RECHECK_MS = 5000; // how often a member without keys is looked up again

export class Identities {
  #model;
  #keys;
  /** @type {Map<string, Identity>} */
  #known = new Map();
  /** @type {Set<string>} Users whose new identity has not been displayed yet. */
  #replaced = new Set();
  #isChecking = false;

  /** @param {import('../view_model.js').Model} model */
  constructor(model) {
    this.#model = model;
    this.#keys = model.client.encryption;
    model.listen('identity', (identity) => {
      this.#known.set(identity.user, identity);
      this.#replaced.add(identity.user);
      model.changed();
    });
    model.onChange(() => this.#check());
  }

  /** @param {Chat} chat */
  #othersIn({ id, kind, peer }) {
    const users = kind === 'direct' ? [peer] : [...(this.#model.members.get(id)?.keys() ?? [])];
    return users.filter((user) => user !== this.#model.me);
  }

  /** @param {string} user @param {string} [chat] A chat of the user, which saves searching for one. */
  async #fetch(user, chat) {
    const identity = await this.#keys.identity(user, chat);
    this.#known.set(user, identity);
    this.#model.changed();
    return identity;
  }

  // Looks up the open chat's members, one at a time so that messages are not held up.
  async #check() {
    const { chat, client, isActive, members } = this.#model;
    if (this.#isChecking || !chat?.encrypted || chat.role === 'none') return;
    if (!isActive || !client.connection.live || this.#keys.state !== 'ready') return;
    const others = this.#othersIn(chat);
    const users = [...others.filter((user) => !this.#known.has(user)), ...this.#withoutKeys(others)];
    if (users.length === 0 && !members.ends.get(chat.id)) return;
    this.#isChecking = true;
    await members.loadMore(chat.id); // a large group has further pages, which the next rounds look up
    for (const user of users) if (this.#model.openId === chat.id) await this.#fetch(user, chat.id).catch(() => {});
    setTimeout(() => {
      this.#isChecking = false;
      this.#check();
    }, RECHECK_MS);
  }

  /** @param {string[]} users */
  #withoutKeys(users) {
    return users.filter((user) => this.#known.get(user)?.identity === '').slice(0, SHOWN_MAX);
  }

  /** @param {Chat} chat @returns {import('./ui.js').Notice[]} */
  notices(chat) {
    const { names } = this.#model;
    const others = this.#othersIn(chat);
    const changes = others
      .filter((user) => this.#replaced.has(user) || this.#known.get(user)?.changed)
      .slice(0, SHOWN_MAX)
      .map((user) => ({
        text: t.identityChanged(names.labelOf(user)),
        action: t.compare,
        run: () => this.#compare(user),
      }));
    // A direct message waits for its recipient's keys, and says so itself.
    const missing = chat.kind === 'group' ? this.#withoutKeys(others).map((user) => names.labelOf(user)) : [];
    return missing.length > 0 ? [...changes, { text: t.withoutKeys(missing) }] : changes;
  }

  /** Compares identities with a member of the chat, and first asks which one if there are several. @param {Chat} chat */
  async choose(chat) {
    if (chat.kind === 'group') await this.#model.members.load(chat.id);
    const users = this.#othersIn(chat);
    if (users.length <= 1) return this.#compare(users[0] ?? this.#model.me);
    const items = users.map((user) => ({
      label: this.#model.names.labelOf(user),
      icon: this.#known.get(user)?.verified ? 'shield-check' : 'shield',
      run: () => this.#compare(user).catch((error) => showError(this.#model, error)),
    }));
    openMenu(this.#model, { title: t.compareTitle }, items);
  }

  /** @param {string} user */
  async #compare(user) {
    const name = this.#model.names.labelOf(user);
    const [theirs, own] = await Promise.all([this.#fetch(user), this.#fetch(this.#model.me)]);
    if (!theirs.identity) return openList(this.#model, { title: t.compareTitle }, [t.noIdentity(name)]);
    this.#replaced.delete(user);
    const content = html`<b dir="auto">${theirs.verified ? t.verifiedName(name) : name}</b>${keyText(theirs.identity)}
      <b>${t.You}</b>${keyText(own.identity)}`;
    openForm(
      this.#model,
      { title: t.compareTitle, text: t.compareHelp(name), content, action: t.theyMatch },
      async () => {
        await this.#keys.verify(user, theirs.identity);
        await this.#fetch(user);
      },
    );
  }
}
