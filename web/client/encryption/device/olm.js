// One OlmMachine and its exchange with the server. The library does no I/O: it returns Matrix requests, which this
// module performs as `keys.*` requests.
import { ParleyError } from '../../errors.js';
import { matrix } from '../libraries.js';
import { receiveKeys } from './carrier.js';
import { Directory, staleDevice, updateOwn } from './directory.js';
import {
  addressOf,
  batches,
  deviceName,
  loadValid,
  objectOf,
  ONE_TIME_KEY,
  sharedKeysOf,
  uploadOf,
  userIdOf,
} from './format.js';
import { Journal } from './journal.js';
import { openMemoryStore } from './memory_store.js';

/**
 * @typedef {import('../internal.js').DeviceContext} DeviceContext
 * @typedef {import('../internal.js').LibraryRequest} LibraryRequest
 * @typedef {import('../internal.js').Received} Received
 * @typedef {{user: string, device: string, type?: string, content: Record<string, any>}} Addressed A to-device message.
 * @typedef {{chat?: string, members: string[]}} Audience The users that a request may reach, and the chat that allows it.
 */

const { KeysUpload, KeysQuery, KeysClaim, ToDevice, SignatureUpload } = matrix.RequestType;
const CLAIM_DEVICES = 250;
const SEND_BYTES = 200 * 1024; // below the server's 256 KiB
const TRACE_ID = 'org.matrix.msgid'; // the library adds it to each Olm message, only for its own logs
const SYNC_ROUNDS = 60; // enough for a full mailbox; the limit keeps a flood from blocking sends
const FULL_STOCK = 50; // the number of one-time keys that the library keeps on the server

export class Olm {
  /**
   * Opens a stored device, or creates it.
   * @param {string} id
   * @param {DeviceContext} context
   */
  static async open(id, context) {
    const { user, store } = context;
    const device = new matrix.DeviceId(id);
    if (store && id === context.state.device) await new Journal(store + id, context.state).recover();
    const machine = store
      ? await matrix.OlmMachine.initialize(await userIdOf(user), device, store + id)
      : await matrix.OlmMachine.initFromStore(await userIdOf(user), device, await openMemoryStore());
    machine.roomKeyRequestsEnabled = false;
    machine.roomKeyForwardingEnabled = false;
    const olm = new Olm(id, machine, context);
    await olm.directory.open();
    return olm;
  }

  /** @param {string} id @param {matrix.OlmMachine} machine @param {DeviceContext} context */
  constructor(id, machine, context) {
    this.id = id;
    this.key = machine.identityKeys.ed25519.toBase64();
    this.machine = machine;
    this.context = context;
    /** The name of the library's store, unless that is in memory. */
    this.store = context.store && context.store + id;
    this.directory = new Directory(machine, context, this.store);
  }

  /** Generates a new device's public keys, for `keys.set`. If that request fails, discard the device. */
  async firstUpload() {
    await this.receive('[]', 0);
    const [request] = (await this.machine.outgoingRequests()).filter(({ type }) => type === KeysUpload);
    const upload = JSON.parse(request.body);
    await this.#respond(request, { one_time_key_counts: { [ONE_TIME_KEY]: FULL_STOCK } });
    return { id: this.id, keys: JSON.stringify(upload.device_keys), ...uploadOf(upload) };
  }

  /** @param {string} events To-device events. @param {number} [stock] The one-time keys left on the server. */
  async receive(events, stock = FULL_STOCK) {
    const { store, state } = this.context;
    const senderKeys = JSON.parse(events).map((/** @type {Received} */ { content }) => content.sender_key);
    const senders = [...new Set(senderKeys)].filter((key) => typeof key === 'string');
    if (!store || senders.length === 0) return this.#receive(events, stock);
    const journal = new Journal(store + this.id, state);
    await journal.begin(senders);
    try {
      const results = await this.#receive(events, stock);
      await journal.commit();
      return results;
    } catch (error) {
      // The library's caches are now ahead of its store. This error restarts the device.
      throw new ParleyError({ name: 'crashed', message: `the received keys could not be stored: ${error}` });
    }
  }

  /** @param {string} events @param {number} stock */
  #receive(events, stock) {
    // Without the last argument, the library neither creates nor rotates the fallback key.
    const counts = new Map([[ONE_TIME_KEY, stock]]);
    return this.machine.receiveSyncChanges(events, new matrix.DeviceLists(), counts, new Set());
  }

  /**
   * Empties the mailbox and performs the library's requests.
   * @param {import('./repair.js').Repair} repair
   * @returns {Promise<number>} The number of messages that wait for the dehydrated device.
   */
  async sync(repair) {
    let page = await this.#syncRequest({});
    for (let round = 0; round < SYNC_ROUNDS; round++) {
      if (page.version !== this.directory.loaded.get(this.context.user)?.version) await this.directory.loadOwn();
      const { messages = [], count = 0 } = page;
      const { received, results } = await this.#read(messages, (events) => this.receive(events, count));
      await repair.review(received, results);
      for (const request of await this.machine.outgoingRequests()) await this.submit(request);
      if (messages.length === 0) break;
      page = await this.#syncRequest({ ack: page.last });
    }
    return page.dehydratedWaiting ?? 0;
  }

  /**
   * Reads any of the user's mailboxes without deleting from it. Returns the ID of the last message.
   * @param {string} device
   * @param {(events: string) => Promise<(matrix.ProcessedToDeviceEvent | matrix.RoomKeyInfo)[]>} receive
   * @param {string} [after]
   * @returns {Promise<string | undefined>}
   */
  async peek(device, receive, after) {
    const { messages, last } = await this.context.host.ask('keys.sync', { device, after }).catch((error) => {
      if (error.name !== 'not_found') throw error;
      return {}; // another login has just replaced the device
    });
    if (!messages?.length) return after;
    // This device already has the keys that it sent, and they can be most of the dehydrated device's mailbox.
    const ownKey = this.machine.identityKeys.curve25519.toBase64();
    const isForeign = (/** @type {{body: string}} */ { body }) => objectOf(body).content?.sender_key !== ownKey;
    await this.#read(messages.filter(isForeign), receive);
    return this.peek(device, receive, last);
  }

  /**
   * Stores the keys on a mailbox page.
   * @template {matrix.ProcessedToDeviceEvent | matrix.RoomKeyInfo} T
   * @param {import('../../protocol.js').MailboxMessage[]} messages
   * @param {(events: string) => Promise<T[]>} receive
   */
  async #read(messages, receive) {
    // The library checks a key's sender on arrival, so it needs the sender's identity first.
    const isNew = (/** @type {string} */ user) => user !== this.context.user && !this.directory.loaded.has(user);
    await this.directory.querySenders(messages.filter(({ sender }) => isNew(sender)));
    /** @type {Received[]} */
    const received = messages.map(({ sender, chat, body }) => {
      const { type, content } = objectOf(body);
      return { sender, chat, type, content: content ?? {} };
    });
    const events = received.map(async ({ type, content, sender }) => ({
      type,
      content,
      sender: await addressOf(sender),
    }));
    const results = await receive(JSON.stringify(await Promise.all(events)));
    await this.context.owners.received(this, received, sharedKeysOf(results));
    await this.context.imported(await receiveKeys(this.machine, received));
    return { received, results };
  }

  /** Call it after using Olm sessions outside sync(), so that a rollback to an earlier state is detected. */
  async advance() {
    await this.#syncRequest({});
  }

  /**
   * The counter is saved first. A higher counter on the server therefore proves that the storage was rolled back.
   * @param {Record<string, any>} fields
   */
  async #syncRequest(fields) {
    const { host, state, save } = this.context;
    await save({ counter: state.counter + 1 });
    return host.ask('keys.sync', { device: this.id, counter: state.counter, ...fields }).catch((error) => {
      throw error.name === 'not_found' || error.name === 'conflict' ? staleDevice() : error;
    });
  }

  /**
   * Performs a request that concerns only the user's own devices. Repair sends its own messages to peers.
   * @param {LibraryRequest | undefined} request
   */
  async submit(request) {
    switch (request?.type) {
      case KeysQuery:
        return this.directory.loadOwn(request.id);
      case ToDevice:
        return void (await this.send(request, { members: [this.context.user] }));
      case SignatureUpload:
        return this.#publishSignatures(request);
      case KeysUpload: {
        const { count = 0 } = await this.#syncRequest(uploadOf(JSON.parse(request.body)));
        return this.#respond(request, { one_time_key_counts: { [ONE_TIME_KEY]: count } });
      }
    }
  }

  /**
   * Starts Olm sessions with the devices that have none.
   * @param {Audience} audience
   */
  async connect({ chat, members }) {
    const request = await this.machine.getMissingSessions(await Promise.all(members.map(userIdOf)));
    if (!request) return;
    const wanted = await byUser(JSON.parse(request.body).one_time_keys, members);
    const all = wanted.flatMap(({ user, devices }) => devices.map(([device]) => ({ user, device })));
    await this.claim(chat, all, request.id);
  }

  /**
   * Starts a new Olm session with each device that has a one-time key.
   * @param {string | undefined} chat
   * @param {{user: string, device: string}[]} all
   */
  async claim(chat, all, requestId = 'unsolicited') {
    const claims = batches(all, CLAIM_DEVICES).map((devices) => this.context.host.ask('keys.claim', { chat, devices }));
    const claimed = (await Promise.all(claims)).flatMap(({ keys = [] }) => keys);
    await loadValid(claimed, async (some) => {
      /** @type {Record<string, object>} */
      const keys = {};
      for (const { user, device, key } of some) {
        const address = await addressOf(user);
        keys[address] = { ...keys[address], [device]: JSON.parse(key) };
      }
      await this.machine.markRequestAsSent(requestId, KeysClaim, JSON.stringify({ one_time_keys: keys }));
    });
  }

  /**
   * Encrypts an empty event. Returns nothing if there is no Olm session with the device.
   * @param {string} user @param {string} id @param {string} type
   */
  async encrypt(user, id, type) {
    const device = await this.machine.getDevice(await userIdOf(user), new matrix.DeviceId(id));
    return device?.encryptToDeviceEvent(type, {}).then(objectOf, () => undefined);
  }

  /**
   * Performs one of the library's to-device requests.
   * @param {LibraryRequest} request
   * @param {Audience} audience
   */
  async send(request, { chat, members }) {
    const result = await this.post(chat, await this.messagesOf(request, members));
    await this.#respond(request, {});
    return result;
  }

  /** @param {LibraryRequest} request @param {string[]} members @returns {Promise<Addressed[]>} */
  async messagesOf({ event_type: type, body }, members) {
    // No client uses the library's notices that a key was withheld, and they would fill mailboxes.
    const users = type === 'm.room_key.withheld' ? [] : await byUser(JSON.parse(body).messages, members);
    return users.flatMap(({ user, devices }) => devices.map(([device, content]) => ({ user, device, type, content })));
  }

  /**
   * Writes to mailboxes. All messages for a full mailbox count as `refused`. `isStale` is true if a recipient's devices
   * have changed meanwhile.
   * @param {string | undefined} chat
   * @param {Addressed[]} addressed
   */
  async post(chat, addressed) {
    const all = [...new Set(addressed.map(({ user }) => user))].map((user) => ({
      user,
      version: this.directory.loaded.get(user)?.version,
      messages: addressed
        .filter((one) => one.user === user)
        .map(({ device, type, content }) => ({
          device,
          body: JSON.stringify({ type, content: { ...content, [TRACE_ID]: undefined } }),
        })),
    }));
    const parts = batches(all, SEND_BYTES, ({ messages }) => messages.reduce((sum, { body }) => sum + body.length, 0));
    const responses = await Promise.all(parts.map((to) => this.context.host.ask('keys.send', { chat, to })));
    const full = new Set(responses.flatMap((response) => response.full ?? []).map(deviceName));
    return {
      stored: addressed.filter((one) => !full.has(deviceName(one))),
      refused: addressed.filter((one) => full.has(deviceName(one))),
      isStale: responses.some(({ changed }) => changed?.length),
    };
  }

  /**
   * Adds the identity's signature to a device that was approved.
   * @param {LibraryRequest} request
   */
  async #publishSignatures(request) {
    const me = await addressOf(this.context.user);
    const signed = JSON.parse(request.body)[me] ?? {};
    await updateOwn(this.context.host, ({ devices }) => {
      const put = devices
        .filter(({ id }) => Object.hasOwn(signed, id))
        .map(({ id, keys }) => {
          const device = objectOf(keys);
          const signatures = { [me]: { ...device.signatures?.[me], ...signed[id].signatures[me] } };
          return { id, keys: JSON.stringify({ ...device, signatures }) };
        });
      return put.length > 0 ? { put } : undefined;
    });
    await this.#respond(request, {});
  }

  /** @param {LibraryRequest} request @param {object} response */
  async #respond({ id, type }, response) {
    if (id) await this.machine.markRequestAsSent(id, type, JSON.stringify(response));
  }
}

/**
 * Selects the members' entries from one of the library's maps of users to devices.
 * @param {Record<string, object>} byAddress
 * @param {string[]} members
 */
async function byUser(byAddress, members) {
  const all = members.map(async (user) => ({ user, devices: Object.entries(byAddress[await addressOf(user)] ?? {}) }));
  return (await Promise.all(all)).filter(({ devices }) => devices.length > 0);
}
