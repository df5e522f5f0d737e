// Shows who has reacted to a message, and who has read it. Both need a connection, so this module loads on demand.
import { withoutBlocked } from '../../client/view/blocked.js';
import { senderLabel } from '../../client/view/format.js';
import { loadReactors, reactionRemovals } from '../../client/view/reactors.js';
import { locale, t } from '../../client/view/texts.js';
import { shownBody } from '../../client/view/translations.js';
import { html } from '../lit.js';
import { openMenu } from '../popup.js';
import { openList } from '../popup_views.js';
import { avatar, showError, showToast } from '../text.js';
import { shownReactions } from './reactions.js';

/** @typedef {import('../view_model.js').Model} Model */
/** @typedef {import('../../client/index.js').Message} Message */

class State {
  /**
   * Caches who reacted to each message. A cached result cannot become stale, because the message object is replaced when
   * its reactions change.
   * @type {WeakMap<Message, Promise<import('../../client/view/reactors.js').Reactors[]>>}
   */
  lookups = new WeakMap();
}

/** Omits blocked users, except from the voters of a poll. @param {Model} model @param {Message} message */
async function reactorsOf(model, message) {
  const state = model.state(State);
  const lookup = state.lookups.get(message) ?? loadReactors(model.client, model.names, message);
  state.lookups.set(message, lookup);
  lookup.catch(() => state.lookups.delete(message));
  const all = await lookup;
  if (message.poll) return all;
  return shownReactions(model, message).map(({ reaction, count }) => {
    const users = withoutBlocked(model, all.find((one) => one.reaction === reaction)?.users ?? []);
    return { reaction, users, unknown: Math.max(0, count - users.length) };
  });
}

const nameOf = (/** @type {Model} */ model, /** @type {string} */ user) => senderLabel(model.names, model.me, user);

/** Returns the option's text for a vote, and otherwise the reaction. @param {Message} message @param {string} reaction */
const labelOf = (message, reaction) =>
  (message.poll &&
    shownBody(message)
      .split('\n')
      .findLast((line) => line.startsWith(reaction))
      ?.slice(reaction.length)) ||
  reaction;

/**
 * Lists the users who reacted, each with their reaction.
 * @param {Model} model
 * @param {Message} message
 * @param {Element} at
 */
export async function showReactors(model, message, at) {
  const line = (/** @type {unknown} */ face, /** @type {string} */ name, /** @type {string} */ reaction) =>
    html`<div class="reactor">${face}<bdi class="name">${name}</bdi><bdi>${labelOf(message, reaction)}</bdi></div>`;
  const all = await reactorsOf(model, message).catch((error) => showError(model, error));
  if (!all) return;
  openList(
    model,
    { at, title: message.poll ? t.poll.voters : t.whoReacted },
    all.flatMap(({ reaction, users, unknown }) => [
      ...users.map((id) => line(avatar(model, { id, name: model.names.of(id) }), nameOf(model, id), reaction)),
      ...(unknown > 0 ? [line('', t.reactedOthers(unknown), reaction)] : []),
    ]),
  );
}

/** Lets an admin remove another user's reaction. @param {Model} model @param {Message} message @param {Element} at */
export async function openReactionRemoval(model, message, at) {
  const report = (/** @type {Error} */ error) => showError(model, error);
  const removals = await reactionRemovals(model.client, model.names, message).catch(report);
  if (!removals) return;
  if (removals.length === 0) return showToast(model, t.noReactors);
  const items = removals.map(({ label, run }) => ({ label, run: () => run().catch(report), isDanger: true }));
  openMenu(model, { at, title: t.removeReaction }, items);
}

/**
 * @param {Model} model
 * @param {Message} message
 * @param {string} reaction
 * @param {HTMLElement} chip
 */
export async function showTooltip(model, message, reaction, chip) {
  const found = (await reactorsOf(model, message).catch(() => [])).find((one) => one.reaction === reaction);
  if (!found) return; // offline
  const names = [
    ...found.users.map((user) => nameOf(model, user)),
    ...(found.unknown > 0 ? [t.reactedOthers(found.unknown)] : []),
  ];
  chip.title = new Intl.ListFormat(locale).format(names);
}

/**
 * @param {Model} model
 * @param {Message} message
 * @param {Element} at
 */
export async function showReaders(model, { chat, seq }, at) {
  const { users = [], hasMore } = await model.client.who(chat, seq);
  for (const listed of users) model.names.learnListed(listed);
  const lines = users.map(
    ({ user, delivered, read }) =>
      `${model.names.listLabelOf(user)}: ${t.marks[read ? 'read' : delivered ? 'delivered' : 'sent']}`,
  );
  openList(model, { at, title: t.whoHasRead }, hasMore ? [...lines, '…'] : lines);
}
