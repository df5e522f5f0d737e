// Decides which actions the tenant's policies allow. The server enforces them. An absent or unknown value hides nothing.

/** The value with which each policy forbids its action. */
const FORBIDDING = {
  createChats: 'backend',
  encryptChats: 'backend',
  streamMessages: 'backend',
  listChats: 'backend',
  changeName: 'off',
  customEvents: 'off',
  disappearingMessages: 'off',
  reactions: 'emoji', // forbids text as a reaction
};

/** @typedef {keyof typeof FORBIDDING} Policy */
/** @typedef {Partial<Record<Policy, string>>} Policies From `client.connection.server.policies`. */

/** @param {Policies | undefined} policies @param {Policy} name */
export const allows = (policies, name) => policies?.[name] !== FORBIDDING[name];

const PICTURE = String.raw`\p{Extended_Pictographic}[\ufe0e\ufe0f\p{Emoji_Modifier}\u{e0020}-\u{e007f}]*`;
const EMOJI = String.raw`^(\p{Regional_Indicator}{2}|[\d#*]\ufe0f?\u20e3|${PICTURE}(\u200d${PICTURE})*)$`;

/** Returns true if the user may add this reaction. @param {Policies | undefined} policies @param {string} reaction */
export const allowsReaction = (policies, reaction) =>
  allows(policies, 'reactions') || new RegExp(EMOJI, 'u').test(reaction);

/** No consent overrides `encryption({required})`. @param {import('../index.js').Client & {requiresEncryption?: boolean}} client */
export const allowsPlaintext = (client) => !client.requiresEncryption;
