// Connects the native library to the engine. The library does the work of keyring.js, incoming.js, sealer.js,
// backup_cleaner.js and device/.
import { toCamel } from '../../codec.js';
import { ParleyError } from '../../errors.js';
import { FLUSH_MS, recoveryKeySource, succeedsWithin } from '../deadline.js';
import { FileKeys, removeForgedFields } from '../forgeries.js';
import { Outgoing } from '../outgoing.js';
import { callOnce, Library } from './library.js';
import { decryptSome, storageRequests, toLibrary } from './storage.js';

/** @typedef {import('../internal.js').Cipher} Interface */

const APP_EVENTS = /^(identity|recipients|missed_keys|approval|keys_dropped)$/;
// Errors that do not mean that the store key is lost.
const KEEPS_FILE = /^(conflict|storage|unsupported|invalid|closed)$/;

/** @type {Map<string, Promise<unknown>>} By path. A closed client may still be releasing its key file. */
const closing = new Map();

/** @implements {Interface} */
export class NativeCipher {
  /** @type {Interface['status']} */
  status = { state: 'loading', recovery: false };
  #context;
  #options;
  #library;
  #outgoing;
  #fileKeys = new FileKeys();
  /** @type {Promise<unknown> | undefined} Unset after a failure, so that the next use tries again. */
  #opening;
  /** @type {any} */
  #timer;

  /**
   * @param {import('../internal.js').CipherContext} context
   * @param {import('../../react-native/encryption.js').NativeEncryptionOptions} options
   */
  constructor(context, options) {
    this.#context = context;
    this.#options = options;
    const recoveryKey = recoveryKeySource(context);
    /** @type {ReturnType<typeof storageRequests>} */
    const own = {
      ...storageRequests(context),
      recovery_key: async () => ({ key: await recoveryKey() }),
    };
    this.#library = new Library(options.module, {
      ask: (type, fields) => own[type]?.(fields) ?? context.ask(type, fields),
      event: (event, detail) => this.#onEvent(event, detail),
      wake: (ms) => this.#wakeAfter(ms),
    });
    this.#outgoing = new Outgoing(context, {
      encrypt: async (chat, fields, edited) => {
        await this.#open().catch(({ message }) => Promise.reject(new ParleyError({ name: 'locked', message })));
        return (await this.#library.call('encrypt', { chat, fields, edited: edited && toLibrary(edited) })).fields;
      },
      refresh: (chat) => this.#library.notify('refresh', { chat }),
      flush: (chat) => this.#call('flush', { chat }).catch(() => {}),
      convertAgain: (chat) => this.#call('convert_again', { chat }),
    });
    context.cache.onEncrypted = () => void this.#call('loaded').catch(() => {}); // starts a lazy device
    this.#open().catch(() => {});
  }

  #open({ erases = false } = {}) {
    this.#opening ??= this.#openKeyFile(erases).catch((error) => {
      this.#opening = undefined;
      const { name, message, code = 0 } = error;
      if (name !== 'closed') this.#onEvent('status', { ...this.status, error: { name, message, code } });
      throw error;
    });
    return this.#opening;
  }

  /** @param {boolean} erases */
  async #openKeyFile(erases) {
    const { user, login, cache, rows } = this.#context;
    const { path, storeKey, recoveryKey, lazy, keepSessions } = this.#options;
    const key = typeof storeKey === 'function' ? await storeKey() : storeKey;
    if (erases) await this.erase(); // only now, because a locked Keychain is not a lost key
    await rows.write({ put: [['e/device', {}]] }); // makes a logout remove the device
    await closing.get(path);
    const recovery = recoveryKey ? 'provided' : recoveryKey === false ? 'disabled' : 'generated';
    const settings = { recovery, lazy: lazy && !cache.hasEncrypted, keepSessions };
    await this.#library.call('open', { user, login, path, storeKey: key, ...settings });
  }

  async #discardKeyFile() {
    const message = 'the key file is readable; call reset() or erase() instead';
    do {
      const error = await this.#open().then(
        () => new ParleyError({ name: 'conflict', message }),
        (reason) => reason,
      );
      if (KEEPS_FILE.test(error.name)) throw error;
    } while (this.#opening); // another call has started an attempt meanwhile
    await this.#open({ erases: true });
  }

  /** @param {string} call @param {object} [args] */
  async #call(call, args) {
    await this.#open();
    return this.#library.call(call, args);
  }

  /** @param {string} event @param {any} detail */
  #onEvent(event, detail) {
    const { emit, resume } = this.#context;
    if (event === 'status') {
      this.status = detail;
      emit('encryption', detail);
    } else if (event === 'resume') resume();
    else if (event === 'preview_keys') this.#options.onPreviewKeys?.(detail.keys);
    else if (event === 'rebuilt') this.#options.onRebuilt?.();
    else if (APP_EVENTS.test(event)) emit(/** @type {any} */ (toCamel(event)), detail);
  }

  /** @param {number} ms */
  #wakeAfter(ms) {
    const { clock, isOnline } = this.#context;
    clock.clear(this.#timer);
    this.#timer = clock.set(() => {
      if (!isOnline()) this.#library.notify('disconnected');
      this.#library.notify('wake');
    }, ms);
    this.#timer?.unref?.();
  }

  /** @param {import('../../internal.js').Frame} frame */
  received(frame) {
    const { type, chat, kind, keys, serverTimeMs } = frame;
    this.#outgoing.received(frame);
    if (type === 'welcome') {
      this.#open().catch(() => {});
      this.#library.notify('connected', { serverTimeMs });
    }
    const isMembership = /^(added|removed|left)$/.test(kind) && this.#context.cache.isEncrypted({ chat });
    if (type === 'resync' || keys || isMembership) this.#library.notify('received', { type, chat, kind, keys });
  }

  /** @param {string} chat */
  typing(chat) {
    const { isOnline, cache } = this.#context;
    if (isOnline() && cache.isEncrypted({ chat })) this.#library.notify('typing', { chat });
  }

  /** @type {Interface['decrypt']} */
  async decrypt(all) {
    const messages = await decryptSome(this.#context, all, async (entries) => {
      await this.#open().catch(() => {}); // the entries become placeholders
      return (await this.#library.call('decrypt', { entries })).entries;
    });
    return this.#fileKeys.apply(messages);
  }
  /** @param {import('../../internal.js').OutboxItem} item */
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
    switch (method) {
      case 'destination':
        return this.#outgoing.destination(first);
      case 'loaded':
        return (await this.#call('loaded')).state;
      case 'recoveryKey':
        return (await this.#call('recovery_key')).key ?? undefined;
      case 'unlock':
        return void (await this.#call('unlock', { key: first }));
      case 'reset':
        return (await this.#call('reset', { key: first })).key ?? undefined;
      case 'cleanBackup':
        return (await this.#call('clean_backup')).count;
      case 'flushKeys':
        return void (await succeedsWithin(this.#context.clock, FLUSH_MS, this.#call('flush_keys')));
      case 'discardKeyFile':
        return this.#discardKeyFile();
      case 'devices':
        return (await this.#call('devices')).devices;
      case 'removeDevice':
        return void (await this.#call('remove_device', { id: first }));
      case 'requestApproval':
        return (await this.#call('request_approval')).id;
      case 'answerApproval':
        return void (await this.#call('answer_approval', { id: first, accept: second }));
      case 'identity':
        return this.#call('identity', { user: first, chats: second ? [second] : this.#outgoing.chatsWith(first) });
      case 'verify':
        return void (await this.#call('verify', {
          user: first,
          identity: second,
          chats: this.#outgoing.chatsWith(first),
        }));
    }
  }

  /** @param {import('../../index.js').ErrorData} error */
  abandon(error) {
    const abandon = () => this.#context.isOnline() || this.#library.notify('disconnected', { error });
    this.#opening?.then(
      () => this.#context.clock.set(abandon, 0),
      () => {},
    ); // after the calls that wait for the file
  }

  close() {
    this.#context.clock.clear(this.#timer);
    const { path } = this.#options;
    closing.set(
      path,
      Promise.all([closing.get(path), this.#library.close()]).then(() => {}),
    );
  }

  async erase() {
    const { module, path, onPreviewKeys } = this.#options;
    await closing.get(path);
    await callOnce(module, 'erase', { path });
    onPreviewKeys?.(null);
  }
}
