// Push notifications for offline devices, through a mock of APNs. A notification waits for up to 10 s.
// Each row therefore has one round, and its CPU time includes that of the idle server. Work units omit the
// reads for a notification.
import { randomBytes } from 'node:crypto';
import { until } from '../../lib/cluster.mjs';
import { apns, environment, Gateway } from '../../push/lib.mjs';
import { BODY, fill, range, userOf } from './site.mjs';

/** @typedef {import('./site.mjs').Site} Site */

const DEVICES = 100; // where the size counts something else

/** @type {Map<Site, Gateway>} */
const gateways = new Map();

/** @param {Site} site */
async function settings(site) {
  const gateway = await Gateway.open(() => ({}));
  gateways.set(site, gateway);
  site.defer(() => gateway.close());
  const all = Object.entries(environment({ ...apns(gateway), previews: 1 }));
  return Object.fromEntries(all.filter(([name]) => name.startsWith('PARLEY_PUSH_')));
}

/** @param {Site} site @param {string} user */
async function registerOffline(site, user) {
  const client = await site.connect(user);
  const token = randomBytes(32).toString('hex');
  await client.request('device.push', { platform: 'apns', token, app: 'com.example.chat' });
  await client.request('settings', { push: { previews: true } });
  client.stop();
}

/** Sends a message, and waits for its notifications. @param {Site} site @param {string} chat @param {number} devices */
async function notify(site, chat, devices) {
  const body = randomBytes(8).toString('hex');
  const { requests } = /** @type {Gateway} */ (gateways.get(site));
  requests.length = 0;
  await site.user('ann', 'send', { chat, body });
  const notified = () => requests.filter((request) => request.body.includes(body)).length;
  await until('all devices are notified', () => notified() >= devices);
}

/** @type {import('./site.mjs').Part[]} */
export default [
  {
    name: 'push-group',
    sizes: [20, 400],
    unit: 'devices',
    settings,
    waits: true,
    async run(site, size) {
      await fill(size, (i) => registerOffline(site, userOf(i)));
      const chat = await site.group(range(size, userOf));
      await site.measure('A message', 1, () => notify(site, chat, size));
    },
  },
  {
    name: 'push-backlog',
    sizes: [20, 400],
    unit: 'unseen messages',
    settings,
    waits: true,
    async run(site, size) {
      await fill(DEVICES, (i) => registerOffline(site, userOf(i)));
      const chat = await site.group(range(DEVICES, userOf));
      await fill(size, () => site.user('ann', 'send', { chat, body: BODY }));
      await notify(site, chat, DEVICES);
      await site.measure(`A message to ${DEVICES} devices`, 1, () => notify(site, chat, DEVICES));
    },
  },
  {
    name: 'push-chats',
    sizes: [20, 500],
    unit: 'unread chats',
    settings,
    waits: true,
    async run(site, size) {
      const users = range(DEVICES, userOf);
      await fill(size, async () => site.user('ann', 'send', { chat: await site.group(users), body: BODY }));
      await fill(DEVICES, (i) => registerOffline(site, userOf(i)));
      const chat = await site.group(users);
      await site.measure(`The first message to ${DEVICES} devices`, 1, () => notify(site, chat, DEVICES));
      await site.measure('The next message', 1, () => notify(site, chat, DEVICES));
    },
  },
];
