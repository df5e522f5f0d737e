// Profile photos. Each visible user's avatar is fetched once from the user directory. An avatar is stored in the
// directory as a data URL, not as an uploaded file, because uploaded files belong to a chat and avatars are public.
import { model } from './model.js';
import { pickImage, avatarDataUrl } from './media/pictures.js';

// Only data URLs and same-origin URLs are shown. Loading any other URL would let a third party track the viewer.
const SHOWN = /^data:image\/(webp|jpeg|png|gif);base64,/;

/** @type {Set<string>} */
const asked = new Set();
/** @type {string[]} */
const queue = [];
let isAsking = false;

/**
 * Fetches the avatars that have not been requested yet.
 * @param {string[]} users The visible users.
 */
export function fetchAvatars(users) {
  for (const user of users) {
    if (asked.has(user)) continue;
    asked.add(user);
    queue.push(user);
  }
  if (!isAsking && model.client.connection.live) drainQueue();
}

async function drainQueue() {
  isAsking = true;
  for (let user = queue[0]; user; user = queue[0]) {
    try {
      const { avatar = '' } = await model.client.request('card', { user });
      applyAvatar(user, avatar);
    } catch (error) {
      const { name } = /** @type {Error} */ (error);
      if (name === 'offline') break; // the next fetchAvatars() call retries this user
      if (name === 'rate_limited') queue.length = 0; // the remaining users are shown with their initials
    }
    queue.shift();
  }
  isAsking = false;
}

/**
 * @param {string} user
 * @param {string} avatar
 */
function applyAvatar(user, avatar) {
  model.names.setAvatar(user, SHOWN.test(avatar) || avatar.startsWith(`${location.origin}/`) ? avatar : '');
  model.changed();
}

/** @param {string} avatar A data URL, or '' to remove the avatar. */
async function save(avatar) {
  const { locale, zone } = await model.client.request('card', { user: model.me });
  await model.client.request('card.set', { avatar, locale, zone });
  applyAvatar(model.me, avatar);
}
export const chooseOwnAvatar = async () => save(await avatarDataUrl(await pickImage()));
export const removeOwnAvatar = () => save('');
