// Connects end-to-end encryption to the engine: reacts to its frames, and routes its calls.
import { ParleyError } from '../errors.js';
import { BackupCleaner } from './backup_cleaner.js';
import { FileKeys, removeForgedFields } from './forgeries.js';
import { Incoming } from './incoming.js';
import { Keyring } from './keyring.js';
import { Outgoing } from './outgoing.js';
import { recoveryKeyOf } from './random.js';
import { Sealer } from './sealer.js';
import { deleteStores } from './stores.js';

/** @typedef {import('./internal.js').Cipher} Interface */

const PREPARE_MS = 5000; // while the user types, the chat's session is checked this often

/** @implements {Interface} */
export class Cipher {
  #context;
  /** @type {Keyring} */
  #keyring;
  #incoming;
  #sealer;
  #outgoing;
  #cleaner;
  #fileKeys = new FileKeys();
  #prepared = { chat: '', atMs: 0 };

  /** @param {import('./internal.js').CipherContext} context */
  constructor(context) {
    this.#context = context;
    this.#keyring = new Keyring(context, {
      keys: (chats) => this.#incoming.keysArrived(chats),
      clearsBackup: () => this.#cleaner.reportReset(),
      synced: () => this.#cleaner.check(),
      ready: () => {
        this.#incoming.retry();
        context.resume();
      },
    });
    this.#incoming = new Incoming(context, this.#keyring);
    this.#sealer = new Sealer(context, this.#keyring);
    this.#outgoing = new Outgoing(context, this.#sealer);
    this.#cleaner = new BackupCleaner(context, this.#keyring);
    context.cache.onEncrypted = () => this.#keyring.start();
    if (!context.options.lazy || context.cache.hasEncrypted) this.#keyring.start();
  }

  get status() {
    return this.#keyring.status;
  }

  /** @param {import('../internal.js').Frame} frame */
  received(frame) {
    const { type, chat, kind, keys } = frame;
    this.#outgoing.received(frame);
    if (type === 'welcome' || type === 'resync') this.#keyring.check();
    if (type === 'welcome' && this.status.state === 'ready') this.#incoming.retry();
    if (type === 'resync') this.#sealer.refresh(); // it may have skipped changes of membership
    if (type === 'state' && keys) this.#keyring.update();
    if (/^(added|removed|left)$/.test(kind) && this.#context.cache.isEncrypted({ chat })) this.#sealer.refresh(chat);
  }

  /** @param {string} chat */
  typing(chat) {
    const atMs = this.#context.clock.now();
    const isRecent = chat === this.#prepared.chat && atMs < this.#prepared.atMs + PREPARE_MS;
    if (isRecent || !this.#context.isOnline() || !this.#context.cache.isEncrypted({ chat })) return;
    this.#prepared = { chat, atMs };
    this.#keyring.use((device) => device.prepare(chat)).catch(() => {}); // the send reports any problem
  }

  /** @type {Interface['decrypt']} */
  async decrypt(entries) {
    return this.#fileKeys.apply(await this.#incoming.decrypt(entries));
  }
  /** @param {import('../internal.js').OutboxItem} item */
  mustWait(item) {
    return this.#outgoing.mustWait(item);
  }
  /** @param {Record<string, any>} response */
  responded(response) {
    removeForgedFields(response);
  }
  /** @type {Interface['prepare']} */
  prepare(item, rewrite) {
    return this.#outgoing.prepare(item, rewrite);
  }

  /** @param {string} type @param {Record<string, any>} fields */
  isSecret(type, fields) {
    return this.#outgoing.isSecret(type, fields);
  }

  /** @param {Record<string, any>} fields @param {string} error */
  recover(fields, error) {
    return this.#outgoing.recover(fields, error);
  }

  /** @type {Interface['call']} */
  async call(method, [first, second]) {
    const keyring = this.#keyring;
    switch (method) {
      case 'loaded':
        return keyring.loaded();
      case 'storedKey':
        return this.#storedKey();
      case 'destination':
        return this.#outgoing.destination(first);
      case 'unlock':
        return keyring.use((device) => device.unlock(first.replace(/\s/g, '')));
      case 'cleanBackup':
        return this.#cleaner.clean();
      case 'flushKeys':
        return this.#sealer.flushKeys();
      case 'discardKeyFile':
        throw new ParleyError({ name: 'unsupported', message: 'only nativeEncryption() has a key file' });
      case 'reset': {
        await this.#cleaner.makeRoom(); // for the keys of the dehydrated device, which the reset deletes
        const fallback = this.#context.options.recoveryKey === false ? false : undefined;
        const key = await keyring.use((device) => device.reset(first ? recoveryKeyOf(first) : fallback));
        await this.#cleaner.makeRoom(); // those keys may have filled the backup
        return key;
      }
      case 'identity':
        return keyring.use((device) => device.identity(first, second ? [second] : this.#outgoing.chatsWith(first)));
      case 'verify':
        await keyring.use((device) => device.verify(first, this.#outgoing.chatsWith(first), second));
        return this.#context.resume();
      default:
        return keyring.use((device) => /** @type {any} */ (device)[method](first, second));
    }
  }

  /** Returns the generated recovery key and its identity, without waiting for the library or a connection. */
  async #storedKey() {
    const [state] = await this.#context.rows.get(['e/device']);
    /** @type {import('./internal.js').Secrets | undefined} */
    const secrets = state?.secrets;
    if (!secrets?.generated) return undefined;
    return { key: secrets.generated, identity: Object.values(JSON.parse(secrets.identity).master_key.keys).join(' ') };
  }

  /** @param {import('../index.js').ErrorData} error */
  abandon(error) {
    this.#keyring.abandon(error);
  }
  close() {
    this.#incoming.close();
    this.#keyring.close();
  }
  async erase() {
    // After a failure, the erasure of the rows takes these databases with it.
    if (this.#context.store) await deleteStores(this.#context.store).catch(() => {});
  }
}
