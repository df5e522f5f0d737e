// Direct chats, which may not exist yet.
import { newChat, toPublicChat } from '../../../chats.js';
import { allows } from '../../../view/policies.js';

/** @typedef {import('../../../index.js').Client} Client */
/** @typedef {import('../../../view/types.js').Viewer} Viewer */

/** @param {Viewer} viewer */
export const canCreate = ({ isGuest, policies }) => !isGuest && allows(policies, 'createChats');

/** @param {Viewer} viewer */
export const canEncrypt = ({ client, isGuest, policies }) =>
  client.encryption.enabled && !isGuest && allows(policies, 'encryptChats');

/** @param {Viewer} viewer @param {string} user */
export const canMessage = (viewer, user) => canCreate(viewer) || viewer.client.directWith(user) !== undefined;

/** Starting a deleted chat again counts as creating it. @param {Viewer} viewer @param {string} user */
export const canEncryptWith = (viewer, user) =>
  canEncrypt(viewer) && (canCreate(viewer) || (viewer.client.directWith(user)?.role ?? 'none') !== 'none');

/** @param {Client} client @param {string} user @returns {import('../index.js').ChatTarget} */
export const directTarget = (client, user) => client.directWith(user)?.id ?? { to: user };

/** Returns a placeholder for a chat that does not exist yet. Its ID is empty. @param {string} peer */
export const futureChatWith = (peer) => toPublicChat({ ...newChat(''), kind: 'direct', peer }, [], {});
