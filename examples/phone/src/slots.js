// A slot is a database, a key file and the login that they belong to. The app needs a further slot when the user enters
// another tenant after a login has expired, because the first tenant keeps its keys and unsent messages.
import { readSecret, writeSecret } from './secrets';
import { isSameTenant } from './tokens.js';

/**
 * @typedef {{url: string, user: string, token: string}} Login
 *
 * @typedef {'in' | 'expired' | 'erasing' | 'unregistering' | 'out'} Stage It is saved with the login, so that the next
 *   start continues a logout that a kill or the network has interrupted.
 * - `expired`: the token was rejected. The messages stay, and unsent ones are sent after the next login.
 * - `erasing`: the user has logged out, and the database may still have messages.
 * - `unregistering`: the messages are gone, but the server does not know of the logout yet.
 *
 * @typedef {Login & {slot: number}} PlacedLogin
 * @typedef {PlacedLogin & {stage: Stage, endReason?: string}} SavedLogin
 */

/** Returns the name of a slot's file or secret. @param {number} slot @param {string} name */
export const nameIn = (slot, name) => (slot === 0 ? name : `${slot}-${name}`);

/** Returns the login of each slot. */
export async function readLogins() {
  /** @type {SavedLogin[]} */
  const logins = [];
  for (let slot = 0; ; slot++) {
    const saved = (await readSecret(nameIn(slot, 'login'))) ?? (await readSecret(nameIn(slot, 'owner')));
    if (!saved) return logins;
    logins.push({ ...JSON.parse(saved), slot });
  }
}

/**
 * Saves a copy without the token's signature. If the secure store loses the login, it then counts as expired.
 * @param {PlacedLogin} login
 * @param {Stage} stage
 */
export function saveOwner({ slot, url, user, token }, stage) {
  const owner = { url, user, token: token.replace(/[^.]*$/, ''), stage: stage === 'in' ? 'expired' : stage };
  return writeSecret(nameIn(slot, 'owner'), JSON.stringify(owner));
}

/** @param {PlacedLogin} login @param {Stage} stage @param {string} [endReason] */
export async function saveLogin(login, stage, endReason) {
  const { slot, url, user, token } = login;
  await writeSecret(nameIn(slot, 'login'), JSON.stringify({ url, user, token, stage, endReason }));
  await saveOwner(login, stage);
}

export const readCurrentSlot = async () => Number(await readSecret('slot'));

/** @param {number} slot */
export const saveCurrentSlot = (slot) => writeSecret('slot', String(slot));

/** @param {SavedLogin} login */
export const hasData = ({ stage }) => stage !== 'unregistering' && stage !== 'out';

/** @param {Login} a @param {Login} b */
const sharesTenant = (a, b) => a.url === b.url && isSameTenant(a.token, b.token);

/** @param {Login} a @param {Login} b */
export const isSameAccount = (a, b) => a.user === b.user && sharesTenant(a, b);

/** Returns the slot of the login's tenant, or else an empty one. @param {Login} login @param {SavedLogin[]} logins */
export function slotFor(login, logins) {
  const own = logins.find((one) => one.stage !== 'out' && sharesTenant(one, login));
  return (own ?? logins.find((one) => !hasData(one)))?.slot ?? logins.length;
}
