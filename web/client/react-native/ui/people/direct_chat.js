// Direct chats, which may not exist yet.
import { newChat, toPublicChat } from '../../../chats.js';

/** @typedef {import('../../../index.js').Client} Client */

/** A guest cannot create chats. @param {import('../../../view/types.js').Viewer} viewer @param {string} user */
export const canMessage = ({ client, isGuest }, user) => !isGuest || client.directWith(user) !== undefined;

/** @param {Client} client @param {string} user @returns {import('../index.js').ChatTarget} */
export const directTarget = (client, user) => client.directWith(user)?.id ?? { to: user };

/** Returns a placeholder for a chat that does not exist yet. Its ID is empty. @param {string} peer */
export const futureChatWith = (peer) => toPublicChat({ ...newChat(''), kind: 'direct', peer }, [], {});
