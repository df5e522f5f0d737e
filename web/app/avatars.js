// Profile photos (avatars). The app fetches the avatar of each visible user once from the user directory. The directory
// stores an avatar as a data URL. An uploaded file would not work, because uploads belong to a chat and avatars are
// public.
import { model } from './model.js';
import { pickImage, avatarDataUrl } from './media/pictures.js';

// Only data URLs and same-origin URLs are shown. Loading any other URL would let a third party track the viewer.
const SHOWN = /^data:image\/(webp|jpeg|png|gif);base64,/;

const SCAN_MS = 200; // delay between a change of the page and the search for avatars in it
const PAUSE_MS = 60000; // delay after a failed request, for example at the rate limit

/** @type {Set<string>} The users whose avatar has been fetched. */
const fetched = new Set();
let isScanDue = false;

/** Returns the users whose avatar is on screen and has not been fetched. Each lookup counts against a daily quota. */
function missingUsers() {
  const users = new Set([model.me]);
  for (const node of document.querySelectorAll('[data-face]')) {
    const user = node.getAttribute('data-face') ?? '';
    if (!user || fetched.has(user)) continue;
    // Measure the enclosing list row, if any, because the browser does not lay out the content of off-screen rows.
    const { top, bottom } = (node.closest('li') ?? node).getBoundingClientRect();
    if (bottom > 0 && top < innerHeight) users.add(user);
  }
  return [...users].filter((user) => !fetched.has(user));
}

/** @returns {Promise<boolean>} False if the server could not answer now. */
async function fetchMissing() {
  for (const user of missingUsers()) {
    try {
      const { avatar = '' } = await model.client.request('card', { user });
      applyAvatar(user, avatar);
    } catch (error) {
      const { name } = /** @type {Error} */ (error);
      if (name === 'offline') return true; // reconnecting starts the next scan
      if (['rate_limited', 'busy', 'unavailable'].includes(name)) return false;
      fetched.add(user); // Do not retry after any other error, such as an unknown user.
    }
  }
  return true;
}

async function scan() {
  const before = fetched.size;
  if (model.client.connection.live && !document.hidden && !(await fetchMissing()))
    return void setTimeout(scan, PAUSE_MS);
  isScanDue = false;
  if (fetched.size > before) scheduleScan(); // the page may have changed during the requests
}

function scheduleScan() {
  if (isScanDue) return;
  isScanDue = true;
  setTimeout(scan, SCAN_MS);
}

/** Starts watching the whole page, and loads each user's photo when that user's avatar becomes visible. */
export function startAvatars() {
  model.onChange(scheduleScan);
  new MutationObserver(scheduleScan).observe(document.body, { subtree: true, childList: true });
  for (const type of ['scroll', 'resize']) addEventListener(type, scheduleScan, true);
}

/**
 * @param {string} user
 * @param {string} avatar
 */
function applyAvatar(user, avatar) {
  fetched.add(user);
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
