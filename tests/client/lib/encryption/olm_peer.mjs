// A device that follows docs/reference/encryption-format.md with libolm, and shares no code with the SDK.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { ENCRYPTED, MEGOLM, OLM, Olm, openMessage, roomIdOf, sessionOf, userIdOf } from './format.mjs';

const { parse, stringify } = JSON;
const first = (object) => Object.values(object)[0];

const sortKeys = (_, value) =>
  value?.constructor === Object
    ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
    : value;
const canonical = (object) => stringify({ ...object, signatures: undefined, unsigned: undefined }, sortKeys);

function verify(object, user, name, key = name) {
  new Olm.Utility().ed25519_verify(key, canonical(object), object.signatures[userIdOf(user)][`ed25519:${name}`]);
}

// Returns the devices of a directory. Throws unless a chain of signatures leads from the master key to each of them.
function verifiedDevices({ user, identity, devices }) {
  if (!identity) return [];
  const { master_key, self_signing_key } = parse(identity);
  verify(self_signing_key, user, first(master_key.keys));
  return devices.map(({ id, keys: text }) => {
    const { keys } = parse(text);
    verify(parse(text), user, first(self_signing_key.keys));
    verify(parse(text), user, id, keys[`ed25519:${id}`]);
    return { user, id, curve25519: keys[`curve25519:${id}`], ed25519: keys[`ed25519:${id}`] };
  });
}

export class OlmPeer {
  id = randomUUID();
  #account = new Olm.Account();
  #olm = new Map(); // a peer's Curve25519 key -> Olm session
  #megolm = new Map(); // session ID -> inbound Megolm session
  #counter = 0;
  #ack;
  #last;
  #selfSigning; // the public key and the signer, if this device has created the identity

  // Adds a device for the user of `wire`, a client of tests/lib/client.mjs. If the user already has an identity, the
  // device remains unsigned, like one that a server has invented. `change` replaces fields of the upload.
  static async register(wire, change = {}) {
    const peer = new OlmPeer(wire);
    const [own] = (await wire.request('keys.query')).members;
    const identity = own.identity ? undefined : peer.#createIdentity();
    await wire.request('keys.set', { previous: own.version, identity, put: [{ ...peer.#upload(), ...change }] });
    return peer;
  }

  constructor(wire) {
    this.wire = wire;
    this.user = wire.user;
    this.#account.create();
    this.keys = parse(this.#account.identity_keys());
    this.deviceKeys = this.#sign({
      user_id: userIdOf(this.user),
      device_id: this.id,
      algorithms: [OLM, MEGOLM],
      keys: { [`curve25519:${this.id}`]: this.keys.curve25519, [`ed25519:${this.id}`]: this.keys.ed25519 },
    });
  }

  // Registers a further device, which the identity signs. It needs its own login, or it would replace this one.
  async addDevice(wire) {
    const peer = new OlmPeer(wire);
    peer.deviceKeys = this.#sign(peer.deviceKeys, ...this.#selfSigning);
    const [own] = (await wire.request('keys.query')).members;
    await wire.request('keys.set', { previous: own.version, put: [peer.#upload()] });
  }

  // Signs this unregistered device with a new identity. Returns the fields of a directory that presents both.
  forgeDirectory() {
    const identity = this.#createIdentity();
    return { identity, devices: [{ id: this.id, keys: stringify(this.deviceKeys) }] };
  }

  // Shares a new Megolm session with the other members, and sends the payload.
  async send(chat, payload) {
    return this.#post(chat, await this.shareKey(chat), payload).catch((error) =>
      error.event.name === 'stale_keys' ? this.send(chat, payload) : Promise.reject(error),
    );
  }

  // Sends the payload with the last session, and shares nothing.
  async sendAgain(chat, payload) {
    const { epoch } = await this.wire.request('keys.query', { chat });
    return this.#post(chat, epoch, payload).catch((error) =>
      error.event.name === 'stale_keys' ? this.sendAgain(chat, payload) : Promise.reject(error),
    );
  }

  // Shares a new Megolm session with the other members, and returns the chat's epoch.
  async shareKey(chat) {
    const { epoch, members } = await this.wire.request('keys.query', { chat });
    const session = new Olm.OutboundGroupSession();
    session.create();
    const room_id = roomIdOf(chat);
    const key = { algorithm: MEGOLM, room_id, session_id: session.session_id(), session_key: session.session_key() };
    for (const device of members.filter(({ user }) => user !== this.user).flatMap(verifiedDevices))
      await this.#share(chat, device, key);
    this.#last = { session, key };
    return epoch;
  }

  #post(chat, epoch, payload) {
    const { session, key } = this.#last;
    const id = randomUUID();
    const event = { type: 'parley.message', room_id: key.room_id, content: { id, from: this.user, ...payload } };
    const body = `${key.session_id}.${session.encrypt(stringify(event))}`;
    const attachments = payload.files?.map(({ ref, size }) => ({
      ref,
      size,
      content_type: 'application/octet-stream',
    }));
    return this.wire.request('send', { chat, client_msg_id: id, epoch, content_type: ENCRYPTED, body, attachments });
  }

  // Shares many sessions that get no message. They differ only in their IDs, which is faster.
  async sendKeys(chat, count) {
    const { members } = await this.wire.request('keys.query', { chat });
    const session = new Olm.OutboundGroupSession();
    session.create();
    const key = { algorithm: MEGOLM, room_id: roomIdOf(chat), session_key: session.session_key() };
    for (const device of members.filter(({ user }) => user !== this.user).flatMap(verifiedDevices))
      for (let i = 0; i < count; i++) await this.#share(chat, device, { ...key, session_id: `${i}`.padStart(43, 'A') });
  }

  // Shares the key of another peer's last message as if it were its own.
  async passOff(chat, user, owner) {
    const { members } = await this.wire.request('keys.query', { chat, users: [user] });
    for (const device of verifiedDevices(members[0])) await this.#share(chat, device, owner.#last.key);
  }

  // Sends exported keys, each `{key, proof}`, to a user's devices.
  async resend(chat, user, keys) {
    const { members } = await this.wire.request('keys.query', { chat, users: [user] });
    const carrier = new Olm.OutboundGroupSession();
    carrier.create();
    const room_id = roomIdOf('parley.keys');
    const key = { algorithm: MEGOLM, room_id, session_id: carrier.session_id(), session_key: carrier.session_key() };
    const event = stringify({ type: 'parley.keys', room_id, content: { keys } });
    const body = stringify({ type: 'parley.keys', content: { body: `${key.session_id}.${carrier.encrypt(event)}` } });
    for (const device of verifiedDevices(members[0])) {
      await this.#share(chat, device, key);
      await this.wire.request('keys.send', { chat, to: [{ user, messages: [{ device: device.id, body }] }] });
    }
  }

  // Returns the key of the last message, for resend().
  lastKey(chat) {
    const { session, key } = this.#last;
    const inbound = new Olm.InboundGroupSession();
    inbound.create(key.session_key);
    const sender = { sender_key: this.keys.curve25519, sender_claimed_keys: { ed25519: this.keys.ed25519 } };
    const event = { type: 'parley.proof', room_id: roomIdOf(chat), content: { from: this.user } };
    const proof = `${key.session_id}.${session.encrypt(stringify(event))}`;
    return { key: { ...key, ...sender, session_key: inbound.export_session(0) }, proof };
  }

  // Reads the mailbox, and returns the payload of a stored message, or undefined if its key has not arrived.
  async decrypt(message) {
    const page = await this.wire.request('keys.sync', { device: this.id, counter: ++this.#counter, ack: this.#ack });
    this.#ack = page.last;
    for (const { sender, body } of page.messages ?? []) this.#receive(sender, parse(body));
    const session = this.#megolm.get(sessionOf(message));
    return session && openMessage(message, session);
  }

  #sign(object, name = this.id, signer = this.#account) {
    const me = userIdOf(this.user);
    const signatures = { [me]: { ...object.signatures?.[me], [`ed25519:${name}`]: signer.sign(canonical(object)) } };
    return { ...object, signatures };
  }

  #createIdentity() {
    const identity = {};
    let master;
    for (const usage of ['master', 'self_signing', 'user_signing']) {
      const signer = new Olm.PkSigning();
      const key = signer.init_with_seed(signer.generate_seed());
      master ??= [key, signer];
      const described = { user_id: userIdOf(this.user), usage: [usage], keys: { [`ed25519:${key}`]: key } };
      identity[`${usage}_key`] = this.#sign(described, ...master);
      if (usage === 'self_signing') this.#selfSigning = [key, signer];
    }
    this.deviceKeys = this.#sign(this.deviceKeys, ...this.#selfSigning);
    return stringify(identity);
  }

  #upload() {
    this.#account.generate_one_time_keys(10);
    const one_time_keys = Object.entries(parse(this.#account.one_time_keys()).curve25519).map(([name, key]) =>
      stringify({ [`signed_curve25519:${name}`]: this.#sign({ key }) }),
    );
    return { id: this.id, keys: stringify(this.deviceKeys), one_time_keys };
  }

  async #startSession(chat, { user, id, curve25519, ed25519 }) {
    const { keys } = await this.wire.request('keys.claim', { chat, devices: [{ user, device: id }] });
    const claimed = first(parse(keys[0].key));
    verify(claimed, user, id, ed25519);
    const session = new Olm.Session();
    session.create_outbound(this.#account, curve25519, claimed.key);
    this.#olm.set(curve25519, session);
  }

  async #share(chat, device, key) {
    if (!this.#olm.has(device.curve25519)) await this.#startSession(chat, device);
    const plaintext = stringify({
      type: 'm.room_key',
      content: key,
      sender: userIdOf(this.user),
      keys: { ed25519: this.keys.ed25519 },
      sender_device_keys: this.deviceKeys,
      recipient: userIdOf(device.user),
      recipient_keys: { ed25519: device.ed25519 },
    });
    const ciphertext = { [device.curve25519]: this.#olm.get(device.curve25519).encrypt(plaintext) };
    const content = { algorithm: OLM, sender_key: this.keys.curve25519, ciphertext };
    const messages = [{ device: device.id, body: stringify({ type: 'm.room.encrypted', content }) }];
    await this.wire.request('keys.send', { chat, to: [{ user: device.user, messages }] });
  }

  #receive(sender, { type, content }) {
    if (type !== 'm.room.encrypted') return;
    const message = content.ciphertext[this.keys.curve25519];
    let olm = this.#olm.get(content.sender_key);
    if (message.type === 0 && !olm?.matches_inbound(message.body)) {
      this.#olm.set(content.sender_key, (olm = new Olm.Session()));
      olm.create_inbound_from(this.#account, content.sender_key, message.body);
    }
    const event = parse(olm.decrypt(message.type, message.body));
    assert.deepEqual([event.sender, event.recipient], [sender, this.user].map(userIdOf));
    if (event.type !== 'm.room_key') return;
    const session = new Olm.InboundGroupSession();
    session.create(event.content.session_key);
    this.#megolm.set(session.session_id(), session);
  }
}
