// The user's other devices, as the settings list them.
import { formatMoment } from './format.js';
import { t } from './texts.js';

/** @typedef {import('../index.js').Client} Client */
/** @typedef {import('../protocol.js').ListedDevice} ListedDevice */

/**
 * Returns the devices other than this one, the most recently used first. A server lists none until its upgrade is
 * finalized.
 * @param {Client} client
 * @returns {Promise<ListedDevice[]>}
 */
export async function loadOtherDevices(client) {
  if (client.connection.server?.features?.includes('devices') === false) return [];
  return (await client.devices()).filter(({ device }) => device !== client.connection.device);
}

/** The server knows the kind of a device only from its push registration. @param {ListedDevice} device */
export const describeDevice = ({ platform = 'none', usedMs }) => ({
  name: t.platforms[platform],
  detail: t.lastUsed(formatMoment(usedMs)),
  isPhone: platform === 'apns' || platform === 'fcm',
});

/** The confirmation before a logout. It repeats the last use, because names are not unique. @param {ListedDevice} device */
export function logoutQuestion(device) {
  const { name, detail } = describeDevice(device);
  return { title: t.logOutDeviceAsk, text: `${name} (${detail}): ${t.logOutLoses}`, action: t.logOut };
}
