// The server's share of end-to-end encryption. It does not read keys, so they are random text of realistic length.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { fill, range, userOf } from './site.mjs';

/** @typedef {import('./site.mjs').Site} Site */

const DEVICE = 'phone';
const BATCH = 100; // keys per request

const text = (/** @type {number} */ length) => randomBytes(length).toString('base64').slice(0, length);

/** @param {Site} site @param {string} user */
async function addDevice(site, user) {
  const device = { id: DEVICE, keys: text(400), one_time_keys: range(50, () => text(150)), fallback_key: text(150) };
  return (await site.user(user, 'keys.set', { identity: text(400), put: [device] })).version;
}

/** @param {Site} site @param {string} chat @param {string[]} users @param {number} [count] Messages per user. */
async function sendKeys(site, chat, users, count = 1) {
  const messages = range(count, () => ({ device: DEVICE, body: text(600) }));
  const { changed, full } = await site.user('ann', 'keys.send', {
    chat,
    to: users.map((user) => ({ user, messages })),
  });
  assert.ok(!changed?.length && !full?.length);
}

/** @type {import('./site.mjs').Part[]} */
export default [
  {
    name: 'keys-group',
    sizes: [20, 200],
    unit: 'members',
    async run(site, size) {
      const users = range(size - 1, userOf);
      await fill(users.length, (i) => addDevice(site, users[i]));
      const chat = await site.group(users, { encrypted: true });
      const query = (/** @type {object} */ fields) => site.user('ann', 'keys.query', { chat, ...fields });
      const known = (await query({})).members.map((/** @type {any} */ { user, version }) => ({ user, version }));
      const devices = users.map((user) => ({ user, device: DEVICE }));
      await site.measure('`keys.query`, all', 20, () => query({}));
      await site.measure('`keys.query`, all unchanged', 20, () => query({ known }));
      await site.measure('`keys.query`, one', 50, () => query({ users: [users[0]] }));
      await site.measure('`keys.claim`, all', 10, () => site.user('ann', 'keys.claim', { chat, devices }));
      await site.measure('`keys.send`, all', 10, () => sendKeys(site, chat, users));
      await site.measure('`keys.send`, one', 50, () => sendKeys(site, chat, [users[0]]));
    },
  },
  {
    name: 'keys-mailbox',
    sizes: [50, 900],
    unit: 'waiting',
    async run(site, size) {
      await addDevice(site, 'bob');
      const chat = await site.group(['bob'], { encrypted: true });
      await fill(size / 10, () => sendKeys(site, chat, ['bob'], 10));
      await site.measure('`keys.send`', 50, () => sendKeys(site, chat, ['bob']));
      await site.measure('`keys.query`, own', 50, () => site.user('bob', 'keys.query'));
      await site.measure('`keys.sync`, 100 messages', 20, () => site.user('bob', 'keys.sync', { device: DEVICE }));
    },
  },
  {
    name: 'keys-chats',
    sizes: [50, 1000],
    unit: 'encrypted chats',
    async run(site, size) {
      let previous = await addDevice(site, 'ann');
      await fill(size, (i) => site.group([userOf(i)], { encrypted: true }));
      await site.measure('`keys.set`, a device', 5, async (i) => {
        const put = [{ id: `device${i}`, keys: text(400) }];
        previous = (await site.user('ann', 'keys.set', { previous, put })).version;
      });
    },
  },
  {
    name: 'keys-backup',
    sizes: [1000, 20000],
    unit: 'keys',
    async run(site, size) {
      await addDevice(site, 'ann');
      const backUp = (/** @type {string[]} */ sessions) =>
        site.user('ann', 'keys.backup', { keys: sessions.map((session) => ({ session, data: text(400) })) });
      const sessions = range(size, () => text(43));
      await fill(size / BATCH, (i) => backUp(sessions.slice(i * BATCH, (i + 1) * BATCH)));
      await site.measure('`keys.backup`, 1 key', 50, () => backUp([text(43)]));
      await site.measure('`keys.backup`, 100 keys', 10, () => backUp(range(BATCH, () => text(43))));
      await site.measure('`keys.restore`, 100 keys', 10, (i) =>
        site.user('ann', 'keys.restore', { sessions: sessions.slice(i * BATCH, (i + 1) * BATCH) }),
      );
    },
  },
];
