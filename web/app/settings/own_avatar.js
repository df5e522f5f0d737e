// Changes the user's profile photo.
import { applyAvatar } from '../avatars.js';
import { avatarDataUrl, LARGE_AVATAR, pickImage, SMALL_AVATAR } from '../media/square_pictures.js';

/** @typedef {import('../view_model.js').Model} Model */

/**
 * @param {Model} model
 * @param {string} avatar A data URL, or '' to remove the avatar.
 * @param {string} [largeAvatar]
 */
async function save(model, avatar, largeAvatar) {
  await model.client.request('card.set', { avatar, largeAvatar, changed: ['avatar'] });
  applyAvatar(model, model.me, avatar, largeAvatar);
}
/** @param {Model} model */
export async function chooseOwnAvatar(model) {
  const file = await pickImage();
  const small = await avatarDataUrl(file, SMALL_AVATAR);
  await save(model, small, await avatarDataUrl(file, LARGE_AVATAR));
}
/** @param {Model} model */
export const removeOwnAvatar = (model) => save(model, '');
