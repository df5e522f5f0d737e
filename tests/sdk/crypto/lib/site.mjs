// A real server with hosts of the encryption library that use no SDK.
import { randomUUID } from 'node:crypto';
import { ENCRYPTED } from '../../../client/lib/encryption/format.mjs';
import { recoveryKeyOf, Site } from '../../../client/lib/encryption/site.mjs';
import { until } from '../../../lib/cluster.mjs';
import { Host, overHttp } from './host.mjs';
import { KeyFile, STORE_KEY } from './key_file.mjs';

/** A user's installation, whose key file outlives its hosts. */
export class Bot {
  file = new KeyFile();
  /** @type {Host} */
  host;
  #t;

  /**
   * @param {import('node:test').TestContext} t @param {Site} site @param {string} user
   * @param {object} [options] Arguments of `open`.
   */
  constructor(t, site, user, options) {
    this.#t = t;
    this.user = user;
    this.request = overHttp(site.server, user);
    this.options = { user, login: 'bot', path: this.file.path, store_key: STORE_KEY, recovery: 'provided', ...options };
  }

  static start(...all) {
    return new Bot(...all).start();
  }

  /** Creates a host, but opens nothing. @param {import('./process.mjs').LibraryProcess} [process] */
  launch(process) {
    const ask = async (type, fields) =>
      type === 'recovery_key' ? { key: recoveryKeyOf(this.user) } : this.request(type, fields);
    const host = new Host(ask, process);
    this.#t.after(() => host.close());
    this.host = host;
    return host;
  }

  async start() {
    await this.launch().call('open', this.options);
    await this.host.call('connected');
    await this.host.call('loaded');
    return this;
  }

  async deviceId() {
    return (await this.host.call('devices')).devices.find(({ current }) => current).id;
  }

  async createGroup(...members) {
    const fields = { client_msg_id: randomUUID(), name: 'Team', members, encrypted: true };
    return (await this.request('chat.create', fields)).chat;
  }

  /** Returns the ack. */
  send(chat, content) {
    const plain = { chat, client_msg_id: randomUUID(), ...content };
    return until('the message is accepted', async () => {
      const { fields } = await this.host.call('encrypt', { chat, fields: plain }).catch((error) => {
        if (error.name !== 'stale_keys') throw error;
        return {};
      });
      const ack = fields && (await this.request('send', fields));
      if (ack?.type === 'ack') return ack;
      if (ack && ack.name !== 'stale_keys') throw new Error(ack.message);
      await this.host.call('refresh', { chat });
    });
  }

  /** Returns a chat's messages as the server has them. */
  async sealed(chat) {
    const { messages } = await this.request('history', { chat, limit: 200 });
    return messages.filter(({ content_type }) => content_type === ENCRYPTED).map((one) => ({ ...one, chat }));
  }

  /** Returns a chat's texts, or reasons such as "<no_key>", once none of them waits for its key. */
  read(chat) {
    return until(`${this.user} has the keys of ${chat}`, async () => {
      const { entries } = await this.host.call('decrypt', { entries: await this.sealed(chat) });
      const texts = entries.map(({ body, undecryptable }) => body ?? `<${undecryptable}>`);
      return !texts.includes('<waiting>') && texts;
    });
  }

  /** Returns the detail of the last such event. */
  last(name) {
    return this.host.events.findLast(({ event }) => event === name)?.detail;
  }
}

export { recoveryKeyOf, Site };
