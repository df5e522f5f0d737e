// Pictures of people, as the directory has them: asked for once, of those who are in view. One's own is made here. It has to fit into
// its address, because everybody may see it and no chat has it.
import { model } from './model.js';
import { askForPicture, tinyOf } from './pictures.js';

const SHOWN = /^data:image\/(webp|jpeg|png|gif);base64,/; // others come from elsewhere, where one would be seen looking

/** @type {Set<string>} */
const asked = new Set();
/** @type {string[]} */
const queue = [];
let isAsking = false;

/** @param {string[]} users those in view */
export function lookAtFaces(users) {
  for (const user of users) {
    if (asked.has(user)) continue;
    asked.add(user);
    queue.push(user);
  }
  if (!isAsking && model.client.connection.live) askAll();
}

async function askAll() {
  isAsking = true;
  for (let user = queue[0]; user; user = queue[0]) {
    try {
      const { avatar = '' } = await model.client.request('card', { user });
      take(user, avatar);
    } catch (error) {
      const { name } = /** @type {Error} */ (error);
      if (name === 'offline') break; // the next look goes on here
      if (name === 'rate_limited') queue.length = 0; // initials will do
    }
    queue.shift();
  }
  isAsking = false;
}

/** @param {string} user @param {string} avatar */
function take(user, avatar) {
  model.names.learnFace(user, SHOWN.test(avatar) || avatar.startsWith(`${location.origin}/`) ? avatar : '');
  model.changed();
}

/** @param {string} avatar '' for none */
async function save(avatar) {
  const { locale, zone } = await model.client.request('card', { user: model.me });
  await model.client.request('card.set', { avatar, locale, zone });
  take(model.me, avatar);
}
export const chooseOwnFace = async () => save(await tinyOf(await askForPicture()));
export const removeOwnFace = () => save('');
