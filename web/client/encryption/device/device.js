// The life of an encryption device: its registration, unlocking, replacement and removal. In a browser, it runs in a
// worker. Call one method at a time, except for decrypt().
import { isOffline, ParleyError } from '../../errors.js';
import { isFull } from '../full.js';
import { matrix } from '../libraries.js';
import { newRecoveryKey, randomText } from '../random.js';
import { deleteStores } from '../stores.js';
import { Approvals } from './approvals.js';
import { fetchOwn, staleDevice, updateOwn } from './directory.js';
import { userIdOf } from './format.js';
import { Identities } from './identities.js';
import { Megolm } from './megolm.js';
import { Missed } from './missed.js';
import { Olm } from './olm.js';
import { Owners } from './owners.js';
import { backUp, dehydrate, dehydratedReader, inheritedBackups, restore } from './recovery.js';
import { Repair } from './repair.js';
import { createSecrets, openSecrets } from './secrets.js';
import { Wanted } from './wanted.js';

/**
 * @typedef {import('../internal.js').Ciphertext} Ciphertext
 * @typedef {import('../internal.js').OwnDirectory} OwnDirectory
 * @typedef {import('../internal.js').Secrets} Secrets
 */

const DEHYDRATED_WAITING = 500; // the dehydrated device is replaced when its mailbox has this many messages
const DEVICES_MAX = 10; // per user, without the dehydrated device
const RETURN_MS = 3600 * 1000; // the minimum time between two returns that evict another device
const CHECKED_MAX = 10000;

const locked = () => new ParleyError({ name: 'locked', message: 'this device is locked; unlock or approve it first' });

/**
 * The backup survives a reset only if the new secrets inherit its keys.
 * @param {OwnDirectory} own @param {Secrets | undefined} before @param {Secrets} after
 */
const clearsBackup = (own, before, after) => Boolean(own.sealed) && !(before?.sealed && after.sealed);

/** A store that lacks only room must not be replaced. @param {unknown} error */
function ignoreDamage(error) {
  if (isFull(error)) throw error;
}

export class Device {
  #host;
  /** @type {import('../internal.js').DeviceState} */
  #state = { counter: 0 };
  /** @type {import('../internal.js').DeviceContext} */
  #context;
  /** @type {{olm: Olm, megolm: Megolm, missed: Missed, repair: Repair, approvals: Approvals} | undefined} */
  #current;
  #wanted;
  /** True until the wanted sessions were looked up in the backup, on this connection and with these secrets. */
  #needsLookup = true;
  #isRegistered = false;
  #hasRecovery = false;
  #isBackupFull = false;
  #returnedMs = -Infinity;
  /** @type {string | undefined} The identity that this device has held since it started. */
  #heldIdentity;
  /** @type {import('../../index.js').ErrorData | undefined} */
  #error;
  /** @type {Set<string>} Sessions whose sender's keys were reloaded, because the sender seemed unverified. */
  #checked = new Set();

  /** @param {import('../internal.js').Host} host */
  constructor(host) {
    this.#host = host;
    this.#wanted = new Wanted(host);
    this.#context = {
      host,
      user: '',
      state: this.#state,
      identities: new Identities(host),
      owners: new Owners(host),
      save: (change) => host.save('device', { ...Object.assign(this.#state, change) }),
      imported: (sessions) => this.#wanted.remove(new Set(sessions)),
    };
  }

  /**
   * Loads the library and the stored device. Needs no connection.
   * @param {string} user
   * @param {string} [store] The prefix of the IndexedDB names. Without it, the keys stay in memory.
   * @param {boolean} [keepSessions]
   */
  async open(user, store, keepSessions) {
    await matrix.initAsync();
    Object.assign(this.#context, { user, store, keepSessions });
    Object.assign(this.#state, await this.#host.load('device'));
    await this.#wanted.load();
    if (!store || !this.#state.device) return;
    await this.#context.save({}); // fails in a tab that is no longer the leader
    const olm = await this.#openOlm(this.#state.device).catch(ignoreDamage); // check() replaces a damaged store
    if (olm) this.#use(olm);
  }

  /** @param {string} id */
  async #openOlm(id) {
    const olm = await Olm.open(id, this.#context);
    olm.machine.registerRoomKeyUpdatedCallback(async (keys) => {
      const sessions = new Set(keys.map(({ sessionId }) => sessionId));
      await this.#wanted.remove(sessions).catch(() => {}); // the host reports a failure of its storage
    });
    return olm;
  }

  /** @param {Olm} olm */
  #use(olm) {
    this.#current?.olm.machine.close();
    const missed = new Missed(olm);
    const megolm = new Megolm(olm, missed, () => this.sync());
    const repair = new Repair(olm, {
      reminded: (chat, user) => missed.reminded(chat, user),
      repaired: (peer) => megolm.repaired(peer),
    });
    this.#current = { olm, megolm, missed, repair, approvals: new Approvals(olm) };
    this.#checked.clear();
    this.#needsLookup = true;
  }
  get #registered() {
    if (!this.#current || !this.#isRegistered) throw locked();
    return this.#current;
  }
  get #unlocked() {
    if (!this.#state.secrets) throw locked();
    return this.#registered;
  }

  #report() {
    const state = this.#isRegistered && this.#state.secrets ? 'ready' : 'locked';
    if (state === 'ready') this.#heldIdentity = this.#state.secrets?.identity;
    const status = { recovery: this.#hasRecovery, ...(this.#error && { error: this.#error }) };
    return this.#host.report({ state, ...status }, state === 'ready' && this.#isBackupFull);
  }

  // ---- registration ----

  /** Compares the device with the server. Continues as this device if that is safe, and otherwise replaces or locks it. */
  async check() {
    const state = this.#state;
    this.#needsLookup = true;
    await this.#wanted.repeat();
    const own = await fetchOwn(this.#host);
    await this.#openInterrupted(own);
    const listed = own.devices.find(({ id }) => id === state.device);
    const isIntact = state.era === own.era && state.key === this.#current?.olm.key;
    this.#hasRecovery = Boolean(own.sealed);
    this.#isRegistered = listed !== undefined && isIntact && (listed.counter ?? 0) <= state.counter;
    await this.#reviewSecrets(own);
    const known = state.secrets ?? state.next?.secrets; // a registration that timed out may still take effect
    if (!own.identity) await this.#register(own, known ?? (await this.#newSecrets(await this.#host.key())));
    else if (!state.secrets) await this.#unlockWithOption(own);
    else if (own.evicted) await this.#returnAfterEviction(own);
    else if (!this.#isRegistered) await this.#register(own, state.secrets);
    else await this.#registered.olm.directory.loadIfChanged(own); // saves the sync a download
    await (this.#isRegistered ? this.sync() : this.#report());
  }

  /**
   * Opens a device that was published but not saved, so that its successor inherits the keys in its mailbox.
   * @param {OwnDirectory} own
   */
  async #openInterrupted({ devices }) {
    const published = devices.find(({ id }) => id === this.#state.next?.device && id !== this.#state.device);
    if (!published || !this.#context.store) return;
    const olm = await this.#openOlm(published.id).catch(ignoreDamage);
    if (!olm || !published.keys?.includes(olm.key)) return olm?.machine.close();
    this.#use(olm);
    await this.#context.save({ device: olm.id, key: olm.key, era: undefined });
  }

  /**
   * The pause keeps eleven running devices from evicting each other without end. A directory with room needs none, as
   * after a password reset, which evicts every device.
   * @param {OwnDirectory} own
   */
  async #returnAfterEviction(own) {
    const hasRoom = own.devices.filter(({ dehydrated }) => !dehydrated).length < DEVICES_MAX;
    if (hasRoom) return this.#register(own, this.#state.secrets);
    const message = 'the user has more than 10 active devices; log out on one, and restart this one';
    this.#error = { name: 'evicted', message, code: 0 };
    if (Math.abs(Date.now() - this.#returnedMs) < RETURN_MS) return;
    await this.#register(own, this.#state.secrets);
    this.#returnedMs = Date.now();
  }

  /**
   * Forgets the secrets after a removal, or a reset on another device.
   * @param {OwnDirectory} own
   */
  async #reviewSecrets({ devices, era, identity, evicted }) {
    const { next, secrets, ...state } = this.#state;
    const login = await this.#host.login();
    const isListed = devices.some((one) => one.login === login);
    // A registration has succeeded, but its response was lost. An earlier attempt had another device ID.
    if (next && (devices.some(({ id }) => id === next.device) || (isListed && next.secrets?.identity === identity)))
      return this.#context.save({ secrets: next.secrets });
    // After a rollback, the server lists a later device of the same installation.
    const isRemoved = !evicted && era === state.era && !isListed && !devices.some(({ id }) => id === state.device);
    if (secrets && (isRemoved || (identity && identity !== secrets.identity)))
      await this.#context.save({ secrets: undefined, next: undefined });
  }

  /** @param {OwnDirectory} own */
  async #unlockWithOption(own) {
    // A device that is removed while it runs must not undo that at once.
    const key = own.sealed && own.identity !== this.#heldIdentity && (await this.#host.key());
    if (!key) return;
    const secrets = await openSecrets(own, key).catch(({ name, message, code }) => {
      this.#error = { name, message, code };
    });
    if (secrets) await this.#register(own, secrets);
  }

  /** @param {string | false} [key] Omit it to generate one. @returns {Promise<Secrets>} */
  async #newSecrets(key) {
    const generated = key === undefined ? newRecoveryKey() : undefined;
    const backups = key === false ? [] : await inheritedBackups(this.#host, this.#state.secrets?.backups);
    return { ...(await createSecrets(this.#context.user, key || generated, backups)), generated };
  }

  /**
   * Becomes a new device. It inherits the Megolm keys, but no Olm state, which may have been used already.
   * @param {OwnDirectory} own
   * @param {Secrets} [secrets] Omit them for a device that waits for approval.
   */
  async #register(own, secrets) {
    const { save, store } = this.#context;
    const olm = await this.#openOlm(randomText(9));
    try {
      await save({ next: { device: olm.id, secrets } });
      if (secrets) await olm.machine.importSecretsBundle(matrix.SecretsBundle.from_json(secrets.bundle));
      const upload = await olm.firstUpload();
      await this.#publish(olm, own.identity, secrets, [upload]);
    } catch (error) {
      olm.machine.close();
      throw error;
    }
    this.#use(olm);
    this.#isRegistered = true;
    this.#hasRecovery = Boolean(secrets?.sealed);
    await save({ device: olm.id, key: olm.key, era: own.era, counter: 0, secrets, next: undefined });
    if (store) await deleteStores(store, olm.id);
  }

  /**
   * Returns the fields with which `keys.set` fails if another key has arrived for the old device since.
   * @param {Olm} successor
   */
  async #copyKeysTo(successor) {
    const old = this.#current?.olm;
    if (!old || old === successor) return undefined;
    const canRead = old.key === this.#state.key;
    const drained = canRead ? await old.peek(old.id, (events) => old.receive(events)) : undefined;
    await successor.machine.importExportedRoomKeys(await old.machine.exportRoomKeys(() => true), () => {});
    return canRead ? { drainedDevice: old.id, drained } : undefined;
  }

  /**
   * Publishes devices, a new dehydrated device and, if it is new, the identity. One request does all of this, so that
   * senders never find the user without a device.
   * @param {Olm} olm
   * @param {string | undefined} expected The identity that the server must still have.
   * @param {Secrets | undefined} secrets
   * @param {{id: string}[]} devices
   */
  async #publish(olm, expected, secrets, devices) {
    const isNew = secrets !== undefined && secrets.identity !== expected;
    const old = isNew ? this.#state.secrets : secrets;
    const readDehydrated = old?.sealed ? dehydratedReader(olm, old) : undefined;
    const put = secrets?.sealed ? [...devices, await dehydrate(olm, secrets)] : devices;
    await updateOwn(this.#host, async (own, isLastAttempt) => {
      if (own.devices.some(({ id }) => id === put[0].id)) return undefined; // an earlier attempt has succeeded
      if (own.identity !== expected) throw staleDevice();
      const copied = await this.#copyKeysTo(olm);
      // The last attempt does not wait for a quiet mailbox, or a peer who keeps sending could prevent a login.
      const read = own.sealed || isLastAttempt ? { drained: await readDehydrated?.(own) } : copied;
      const isBackedUp = await this.#backUp(olm, old);
      if (isNew) {
        const { identity, sealed } = secrets;
        return { identity, sealed, put, ...read, clearBackup: clearsBackup(own, old, secrets) };
      }
      if (isBackedUp && !isLastAttempt) return { put, ...read };
      return devices.length > 0 ? { put: devices } : undefined; // the old dehydrated device keeps its keys
    });
  }

  /**
   * Returns false if the server refuses the keys. A full backup is reported, but stops nothing else.
   * @param {Olm} olm
   * @param {Secrets} [secrets]
   */
  async #backUp(olm, secrets) {
    this.#error = undefined;
    this.#isBackupFull = false;
    await backUp(olm, secrets).catch((error) => {
      if (!error.code || isOffline(error)) throw error;
      this.#error = { name: error.name, message: error.message, code: error.code };
      this.#isBackupFull = error.name === 'invalid'; // the request itself is well-formed
    });
    return !this.#error;
  }

  /** Processes the mailbox, and updates the backup. @returns {Promise<void>} */
  async sync() {
    if (!this.#isRegistered) return this.check();
    const { olm, repair, approvals } = this.#registered;
    const waiting = await olm.sync(repair);
    await approvals.advance();
    const { secrets } = this.#state;
    if (!secrets) await this.#adoptSecrets(olm);
    else if ((await this.#backUp(olm, secrets)) && secrets.sealed && waiting >= DEHYDRATED_WAITING)
      await this.#publish(olm, secrets.identity, secrets, []);
    await this.#report();
    if (!this.#needsLookup) return;
    await this.#context.imported(await restore(olm, this.#wanted.sample()));
    this.#needsLookup = false;
  }

  /**
   * Stores the cross-signing keys once an approving device has sent them.
   * @param {Olm} olm
   */
  async #adoptSecrets({ machine, directory }) {
    const own = await fetchOwn(this.#host);
    await directory.load([own]); // the library drops private keys that do not match this identity
    const bundle = await machine.exportSecretsBundle().catch(() => {});
    if (bundle && own.identity && !own.sealed)
      await this.#context.save({ secrets: { identity: own.identity, bundle: bundle.to_json() } });
  }

  /**
   * Publishes an identity whose only device is the dehydrated one. Returns false if the user has an identity.
   * @param {string} key
   */
  async provision(key) {
    const secrets = await this.#newSecrets(key);
    const olm = await Olm.open('provision', this.#context);
    try {
      await olm.machine.importSecretsBundle(matrix.SecretsBundle.from_json(secrets.bundle));
      await this.#publish(olm, undefined, secrets, []);
      return true;
    } catch (error) {
      if (/** @type {Error} */ (error).name !== 'stale_device') throw error;
      return false;
    } finally {
      olm.machine.close();
    }
  }

  // ---- the methods of `client.encryption` ----

  async recoveryKey() {
    return this.#state.secrets?.generated;
  }

  /** @param {string} key */
  async unlock(key) {
    const own = await fetchOwn(this.#host);
    const secrets = await openSecrets(own, key);
    if (!this.#isRegistered || this.#state.secrets?.identity !== own.identity) await this.#register(own, secrets);
    await this.sync();
  }

  /** @param {string | false} [key] */
  async reset(key) {
    const own = await fetchOwn(this.#host);
    await this.#reviewSecrets(own);
    const secrets = await this.#newSecrets(key);
    if (clearsBackup(own, this.#state.secrets, secrets)) await this.#host.clearsBackup();
    await this.#register(own, secrets);
    await this.sync();
    return key || secrets.generated;
  }

  /** @returns {Promise<import('../../index.js').EncryptionDevice[]>} */
  async devices() {
    const own = await fetchOwn(this.#host);
    return this.#withDirectory(async ({ machine, directory }) => {
      await directory.load([own]);
      const known = await machine.getUserDevices(await userIdOf(own.user));
      return own.devices
        .filter(({ dehydrated }) => !dehydrated)
        .map(({ id, usedMs = 0 }) => ({
          id,
          usedMs,
          current: id === this.#state.device,
          approved: known.get(new matrix.DeviceId(id))?.isCrossSignedByOwner() ?? false,
        }));
    });
  }

  /** @param {string} id */
  async removeDevice(id) {
    // A device that is not listed may have been evicted, and must not come back either.
    await updateOwn(this.#host, ({ devices }) =>
      devices.some((device) => device.id === id && device.dehydrated) ? undefined : { remove: [id] },
    );
    await this.refresh(); // the chats' epochs may not have changed yet
    await this.check();
  }

  async requestApproval() {
    const own = await fetchOwn(this.#host);
    if (this.#state.secrets) throw new ParleyError({ name: 'invalid', message: 'this device is already unlocked' });
    if (own.sealed) throw new ParleyError({ name: 'invalid', message: 'the user has a recovery key; call unlock()' });
    if (!this.#isRegistered) await this.#register(own);
    await this.sync();
    return this.#registered.approvals.request();
  }

  /** @param {string} id @param {boolean} accept */
  async answerApproval(id, accept) {
    await this.#registered.approvals.answer(id, accept);
    await this.sync();
  }

  /** @param {string} user @param {string[]} chats The chats that the user may be in. */
  identity(user, chats) {
    return this.#withDirectory(async ({ directory }) => {
      await directory.forget(user);
      if (user === this.#context.user) await directory.loadOwn();
      for (const chat of chats)
        if (!directory.loaded.get(user)?.version) await directory.querySenders([{ chat, sender: user }]);
      return this.#context.identities.get(user);
    });
  }

  /** @param {string} user @param {string[]} chats @param {string} identity */
  async verify(user, chats, identity) {
    if ((await this.identity(user, chats)).identity !== identity)
      throw new ParleyError({ name: 'conflict', message: `this is not the current identity of ${user}` });
    await this.#context.identities.put({ user, identity, verified: true, changed: false });
  }

  /**
   * Public keys need a machine to check their signatures. A device that was never unlocked uses a temporary one.
   * @template T
   * @param {(olm: Olm) => Promise<T>} read
   */
  async #withDirectory(read) {
    if (this.#current) return read(this.#current.olm);
    const olm = await Olm.open('temporary', { ...this.#context, store: undefined });
    return read(olm).finally(() => olm.machine.close());
  }

  // ---- messages ----

  /** @param {string} [chat] */
  async refresh(chat) {
    this.#current?.megolm.refresh(chat);
    if (chat) this.#current?.missed.wake(chat); // this user may have left or returned
  }
  /** @param {string} chat */
  async prepare(chat) {
    await this.#unlocked.megolm.prepare(chat);
  }
  /**
   * Rejects with `not_encrypted` if the server has lost the chat's conversion.
   * @param {string} chat @param {import('../internal.js').Content} content
   * @param {import('../internal.js').Binding} binding
   */
  async encrypt(chat, content, binding) {
    return this.#unlocked.megolm.encrypt(chat, content, binding);
  }

  /**
   * Decrypts without the network, so that it never waits for another method.
   * @param {Ciphertext[]} messages
   * @returns {Promise<import('../internal.js').Decrypted[]>}
   */
  async decrypt(messages) {
    const current = this.#current;
    const results = [];
    for (const message of messages) {
      const result = (await current?.megolm.decrypt(message)) ?? { reason: 'no_key' };
      const isUnchecked = result.unverified && !this.#checked.has(message.session);
      results.push({ ...result, needsKeys: isUnchecked || result.reason === 'no_key' });
    }
    return current === this.#current ? results : this.decrypt(messages);
  }

  /**
   * Fetches what decrypt() lacks. Unless the sender has recorded a key as missed, the mailbox or the backup has it.
   * @param {Ciphertext[]} messages
   */
  async fetchKeys(messages) {
    const { olm, repair } = this.#unlocked;
    const select = async (/** @type {string | undefined} */ reason) => {
      const results = await this.decrypt(messages);
      return messages.filter((_, i) => results[i].needsKeys && results[i].reason === reason);
    };
    if ((await select('no_key')).length > 0) await this.sync();
    await restore(olm, new Map((await select('no_key')).map(({ session, chat }) => [session, chat])));
    const lacking = await select('no_key');
    await this.#wanted.add(lacking);
    repair.want(lacking);
    const unverified = await select(undefined);
    await olm.directory.querySenders(unverified);
    if (this.#checked.size > CHECKED_MAX) this.#checked.clear();
    for (const { session } of unverified) this.#checked.add(session);
  }

  /**
   * Confirms that the chat's unreadable messages were fetched again after the host's keysArrived().
   * @param {string} chat
   */
  refetched(chat) {
    return this.#wanted.confirm(chat);
  }

  /**
   * Sends the chat's missed keys now. Call it before the user leaves, because a former member cannot.
   * @param {string} chat
   */
  async flush(chat) {
    await this.#unlocked.missed.flush(chat);
  }

  chatsWithMissedKeys() {
    return this.#unlocked.missed.chats();
  }

  /** Sends some missed keys, repairs and reminders. Returns the delay in ms until the next call, or Infinity. */
  async resend() {
    const { missed, repair } = this.#unlocked;
    return Math.min(await repair.advance(), await missed.resend());
  }

  async close() {
    this.#current?.olm.machine.close();
    this.#current = undefined;
  }
}
