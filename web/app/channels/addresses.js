// The addresses of the app that invite to a group or channel.
import { Invitations } from './joining.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').JoinTarget} JoinTarget */

export const home = () => `${location.origin}${location.pathname}`;

/** @param {Model} model @param {JoinTarget} target */
export function linkTo(model, target) {
  const { tenant } = model.state(Invitations);
  const fields = new URLSearchParams('invite' in target ? { invite: target.invite } : { room: target.chat });
  // The preview before the login has no token that would name the tenant.
  if ('invite' in target && tenant !== 'default') fields.set('tenant', tenant);
  return `${home()}#${fields}`;
}
