// The users, chats and messages that one credential of the authorization matrix acts on.
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';

export const PASSWORD = 'correct horse';
export const SECRET = 'secret-text'; // marks texts that only current members may see
export const TENANT_SECRET = 'tenant-text'; // marks profiles and contacts of the default tenant

let fixtures = 0;

export class Fixture {
  // `user` is the user of the credential. `peer` and `member` are members of `chat`, and `guest` is not.
  constructor(server, credential) {
    const name = `f${++fixtures}x`;
    Object.assign(this, { server, credential, name, relation: credential.relation ?? 'owner' });
    for (const role of ['user', 'peer', 'member', 'guest']) this[role] = `${name}-${role}`;
    this.isMember = ['owner', 'muted', 'demoted'].includes(this.relation);
    this.mayRead = this.isMember || this.relation === 'viewer';
    this.pushToken = randomBytes(32).toString('hex');
  }

  static async create(server, credential) {
    const fixture = new Fixture(server, credential);
    await fixture.#createUsers('default', TENANT_SECRET);
    if (credential.foreign) await fixture.#createUsers(credential.foreign, 'Namesake');
    await fixture.#createChats();
    await credential.prepare?.(fixture);
    return fixture;
  }

  #as(as, type, fields) {
    return this.server.backend(type, { as, client_msg_id: randomUUID(), ...fields });
  }

  async #createUsers(tenant, name) {
    const { server, user, peer, member, guest } = this;
    await Promise.all(
      [user, peer, member, guest].map((id) => server.backend('user.set', { user: id, name }, { tenant })),
    );
    // A guest's valid token would set the mark, which would look like the effect of a denied request.
    if (this.credential.guest) await server.backend('user.set', { user, guest: true }, { tenant });
    if (this.credential.neverConnected) return;
    await Promise.all([
      server.backend('settings', { as: user, requests: true }, { tenant }),
      server.backend('contact.add', { as: user, user: member, name }, { tenant }),
    ]);
  }

  async #sendFile(body, more) {
    const file = { content_type: 'image/png', size: 3 };
    const { ref } = await this.#as(this.peer, 'upload', { chat: this.chat, ...file });
    const attachments = [{ ref, name: body, ...file }];
    return { ...(await this.#as(this.peer, 'send', { chat: this.chat, body, attachments, ...more })), ref };
  }

  async #createChats() {
    const { user, peer, member, relation } = this;
    const isStranger = ['outsider', 'viewer'].includes(relation);
    const creator = isStranger ? peer : user;
    const members = isStranger ? [member] : [peer, member];
    const earlyText = relation === 'removed' ? 'before the removal' : SECRET;
    const create = async (as, others) => (await this.#as(as, 'chat.create', { name: earlyText, members: others })).chat;
    [this.chat, this.emptyChat, this.invitation] = await Promise.all([
      create(creator, members),
      create(creator, members),
      create(peer, isStranger ? [member] : [user]),
    ]);
    const subscribers = isStranger ? [member] : [user];
    ({ chat: this.channel } = await this.#as(peer, 'chat.create', { channel: true, members: subscribers }));
    // The stream has ended, because its timeout would change the snapshot. The same authorization applies.
    this.stream = await this.#as(creator, 'send', { chat: this.chat, stream: true });
    await this.#as(creator, 'stream.finish', { chat: this.chat, seq: this.stream.seq });
    this.own = await this.#as(creator, 'send', { chat: this.chat, body: earlyText });
    this.early = await this.#sendFile(earlyText);
    if (relation === 'removed') await this.#removeUser();
    this.late = await this.#sendFile(SECRET, { reply_to: this.early.seq });
    if (relation === 'removed') await this.#as(peer, 'read', { chat: this.chat, seq: this.late.seq });
    if (relation === 'muted') await this.#muteUser();
    if (relation === 'demoted') await this.#demoteUser();
    if (relation === 'viewer') {
      await this.#as(peer, 'chat.convert', { chat: this.chat, channel: true });
      await this.#as(peer, 'chat.rules', { chat: this.chat, read: 'anyone' });
    }
  }

  async #muteUser() {
    const mute = { chat: this.chat, user: this.user, mute: true, client_msg_id: 'mute' };
    assert.equal((await this.server.post(this.server.adminKey, 'chat.ban', mute)).status, 200);
  }

  async #demoteUser() {
    const { user, peer } = this;
    for (const chat of [this.chat, this.emptyChat]) {
      await this.#as(user, 'chat.role', { chat, user: peer, role: 'owner' });
      await this.#as(peer, 'chat.role', { chat, user, role: 'member' });
    }
  }

  // Removes the user from the chats. The user is an admin at the time of removal. If the server kept that role by
  // mistake, most requests would wrongly succeed, and the matrix would detect the bug.
  async #removeUser() {
    const { user, peer } = this;
    await Promise.all(
      [this.chat, this.emptyChat].map((chat) => this.#as(user, 'chat.role', { chat, user: peer, role: 'owner' })),
    );
    [this.removal] = await Promise.all(
      [this.chat, this.emptyChat, this.invitation, this.channel].map((chat) =>
        this.credential.banned
          ? this.#as(peer, 'chat.ban', { chat, user })
          : this.#as(peer, 'chat.remove', { chat, members: [user] }),
      ),
    );
    await this.#as(peer, 'chat.update', { chat: this.chat, name: SECRET });
    if (!this.credential.banned) return;
    await this.#as(peer, 'chat.rules', { chat: this.chat, join: 'anyone' });
    await this.#as(peer, 'chat.rules', { chat: this.channel, join: 'anyone', read: 'anyone' });
  }

  async setPassword() {
    this.password = PASSWORD;
    const tenant = this.credential.foreign ?? 'default';
    await this.server.backend('account.password', { as: this.user, new_password: PASSWORD }, { tenant });
  }

  // Returns a token for the user. By default `iat` is slightly in the future, so the token stays valid after requests
  // that revoke the user's earlier tokens.
  token(claims, key) {
    const now = Math.floor(Date.now() / 1000);
    return this.server.sign({ sub: this.user, iat: now + 30, exp: now + 3600, ...claims }, key);
  }

  // Returns true if the server accepts a token for `sub` that was issued an hour ago. The edge caches the result for
  // each token, so every call uses a new jti.
  async #acceptsOldToken(sub, claims) {
    const token = this.token({ sub, iat: Math.floor(Date.now() / 1000) - 3600, jti: randomUUID(), ...claims });
    return (await this.server.post(token, 'ping', {})).status === 200;
  }

  // Reads all data in the default tenant that a request of the matrix can change.
  async snapshot() {
    const { server, user, peer } = this;
    // tolerate no_such_user, because the test of account.delete deletes the user
    const read = (type, fields) => server.backend(type, fields, { tolerated: 'no_such_user' });
    // This write is a barrier. The store applies writes in order, so once it completes, any requests still in flight
    // from a closed session have been applied too.
    await server.backend('user.set', { user: 'barrier', name: randomUUID() });
    const parts = {
      state: read('user.export', { user }).then((page) => page.state ?? page),
      chats: read('chats', { as: user }),
      devices: read('pushes', { as: user }).then(({ devices }) =>
        devices?.map(({ device, registered_ms }) => [device, registered_ms]),
      ),
      cards: read('cards', { as: this.member, users: [user, peer] }),
      peerChats: read('chats', { as: peer }),
      history: read('history', { as: peer, chat: this.chat }),
      ownHistory: this.relation !== 'outsider' && read('history', { as: user, chat: this.chat }),
      erased: read('user.erased', { user: this.guest }),
      userToken: this.#acceptsOldToken(user),
      phoneToken: this.#acceptsOldToken(user, { device: 'phone' }),
      tabletToken: this.#acceptsOldToken(user, { device: 'tablet' }),
      peerToken: this.#acceptsOldToken(peer),
    };
    const values = await Promise.all(Object.values(parts));
    return Object.fromEntries(Object.keys(parts).map((name, i) => [name, values[i]]));
  }
}
