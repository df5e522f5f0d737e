// The menu of a message, and the other actions that rows ask their list for.
import { useMemo } from 'react';
import { useMembers } from '../../../react/index.js';
import { hasReacted, messageActions, moderationActions } from '../../../view/actions.js';
import { findBan, liftBan } from '../../../view/member_actions.js';
import { allowsReaction } from '../../../view/policies.js';
import { readPoll, toggleVote } from '../../../view/polls.js';
import { isAdminOrOwner } from '../../../view/roles.js';
import { shownBody } from '../../../view/translations.js';
import { useSelectActions } from '../actions.js';
import { useOptionalFeature, useServices, useTexts } from '../contexts.js';
import { originalOf } from '../message/content.js';
import { useModeration } from '../moderation.js';
import { useOverlay } from '../overlay/contexts.js';
import { useBlockAction } from '../people/blocking.js';
import { serverNow } from '../polls/shown.js';
import { useLatest } from '../stable.js';
import { useViewer } from '../viewer.js';
import { useEmojiPicker } from './emoji_picker.jsx';
import { useForwarding } from './forwarding.jsx';

/**
 * @typedef {import('../../../index.js').Chat} Chat
 * @typedef {import('../../../index.js').Message} Message
 * @typedef {import('../internal.js').MaybeAction} MaybeAction
 * @typedef {import('../internal.js').MenuAction} MenuAction
 * @typedef {{chat?: Chat, thread?: number, signals: import('../internal.js').Signaller,
 *   openers: import('../internal.js').Openers, jump: (seq: number) => void}} Surroundings
 * @typedef {Surroundings & {originals: Set<number>}} List
 * @typedef {ReturnType<typeof useTools> & {ban?: import('../../../index.js').Ban}} Tools `ban` is the sender's.
 */

/** Only an admin's menus need the roles of other members. @param {Chat} [chat] */
function useRoles(chat) {
  const isNeeded = useOptionalFeature('moderation') && chat && isAdminOrOwner(chat);
  return useMembers(isNeeded ? chat.id : undefined).members;
}

/** @param {List} surroundings */
const useTools = (surroundings) => ({
  ...surroundings,
  t: useTexts(),
  viewer: useViewer(),
  overlay: useOverlay(),
  services: useServices(),
  moderation: useModeration(),
  select: useSelectActions(),
  blockAction: useBlockAction(),
  members: useRoles(surroundings.chat),
  hasModeration: useOptionalFeature('moderation'),
  hasPins: useOptionalFeature('pins'),
  hasPolls: useOptionalFeature('polls'),
  forward: useForwarding(),
  pickEmoji: useEmojiPicker(),
});

/** `useRejections` reports the server's errors, which have a code. @param {Promise<unknown>} change */
const withoutRejection = (change) =>
  change.catch((error) => {
    if (!error.code) throw error;
  });

/** @param {Tools} tools @param {Message} message @param {string} reaction */
const react = ({ viewer }, message, reaction) =>
  withoutRejection(viewer.client.react(message.chat, message.seq, reaction, !hasReacted(message, reaction)));

/** @param {Tools} tools @param {Message} message */
const quickReactions = (tools, message) =>
  Object.entries(tools.t.reactionNames).map(([emoji, label]) => ({
    emoji,
    label,
    isOn: hasReacted(message, emoji),
    run: () => react(tools, message, emoji),
  }));

/** @param {Tools} tools @param {Message} message @param {ReturnType<typeof messageActions>} may */
function askToDelete({ t, viewer, overlay }, { chat, seq }, may) {
  const remove = (/** @type {boolean} */ forMe) => withoutRejection(viewer.client.remove(chat, seq, { forMe }));
  overlay.menu({
    title: t.deleteThis,
    actions: [
      may.deleteForMe && { id: 'delete', label: t.deleteForMe, isDanger: true, run: () => remove(true) },
      may.deleteForAll && { id: 'delete', label: t.deleteForAll, isDanger: true, run: () => remove(false) },
    ],
  });
}

/** @param {Tools} tools @param {Message} message @returns {MaybeAction} */
function copyAction({ t, services, originals }, message) {
  const body = shownBody(message, originals.has(message.seq));
  return body && services.copy && { id: 'copy', label: t.copyText, icon: 'copy', run: () => services.copy?.(body) };
}

/** @param {Tools} tools @param {Message} message @returns {MaybeAction} */
function moreReactions(tools, message) {
  const { t, overlay, pickEmoji } = tools;
  const run = () => pickEmoji?.((emoji) => overlay.attempt(() => react(tools, message, emoji)));
  return pickEmoji && { id: 'react', label: t.moreReactions, icon: 'plus', run };
}

/** @param {Tools} tools @param {Chat} chat @param {Message} message @returns {MenuAction} */
function pinAction({ t, viewer }, { id, pinnedMessages }, { seq }) {
  const isPinned = pinnedMessages.includes(seq);
  return {
    id: 'pin',
    label: isPinned ? t.unpin : t.pin,
    icon: 'pin',
    run: () => viewer.client.pin(id, seq, !isPinned),
  };
}

/** @param {Tools} tools @param {Chat} chat @param {Message} message */
const moderationOf = ({ viewer, members }, chat, message) =>
  moderationActions(viewer, chat, message, members.find(({ user }) => user === message.sender)?.role);

/** @param {Tools} tools @param {Message} message */
function needsBan(tools, message) {
  const { chat, hasModeration, viewer } = tools;
  return chat && hasModeration && viewer.client.connection.live && moderationOf(tools, chat, message).restrict;
}

/** @param {Tools} tools @param {Chat} chat @param {Message} message @returns {MaybeAction[]} */
function moderatorActions(tools, chat, message) {
  const { t, viewer, moderation, blockAction, ban } = tools;
  const { sender } = message;
  const name = viewer.names.labelOf(sender);
  const may = moderationOf(tools, chat, message);
  const lift = () => ban && liftBan(viewer.client, chat.id, ban);
  const restrict = (/** @type {boolean} */ mute) => () => moderation.restrict(chat, sender, name, mute);
  const removeReaction = () => moderation.removeReaction(message);
  return [
    may.removeReaction && { id: 'remove-reaction', label: t.removeReaction, icon: 'close', run: removeReaction },
    may.restrict && ban && { id: 'restrict', label: ban.mute ? t.unmute : t.unban, icon: 'person', run: lift },
    may.restrict && !ban && { id: 'restrict', label: t.muteAsk, icon: 'muted', run: restrict(true) },
    may.restrict && { id: 'restrict', label: t.banAsk, icon: 'leave', isDanger: true, run: restrict(false) },
    may.block && blockAction(sender, name),
  ];
}

/** @param {Tools} tools @param {Chat} chat @param {Message} message @returns {MaybeAction[]} */
function storedActions(tools, chat, message) {
  const { t, viewer, overlay, signals, openers, moderation, thread, hasPins, forward } = tools;
  const may = messageActions(viewer, chat, message);
  const showReactions = () =>
    overlay.menu({ actions: [moreReactions(tools, message)], reactions: quickReactions(tools, message) });
  const openThread = () => openers.openThread({ chat: chat.id, thread: message.thread || message.seq });
  const canReply = may.reply && signals.isHandled('reply');
  const canEdit = may.edit && signals.isHandled('edit');
  const canOpenThread = may.thread && !thread && viewer.client.threadsAvailable;
  const canDelete = may.deleteForMe || may.deleteForAll;
  return [
    may.react && { id: 'react', label: t.react, run: showReactions },
    canReply && { id: 'reply', label: t.reply, icon: 'reply', run: () => signals.emit('reply', message) },
    canOpenThread && { id: 'thread', label: t.replyInThread, icon: 'thread', run: openThread },
    copyAction(tools, message),
    canEdit && { id: 'edit', label: t.edit, icon: 'edit', run: () => signals.emit('edit', message) },
    may.pin && hasPins && pinAction(tools, chat, message),
    may.forward && forward && { id: 'forward', label: t.forward, icon: 'passOn', run: () => forward(message) },
    may.report && { id: 'report', label: t.report, icon: 'flag', run: () => moderation.report(message) },
    ...(tools.hasModeration ? moderatorActions(tools, chat, message) : []),
    canDelete && {
      id: 'delete',
      label: t.delete,
      icon: 'trash',
      isDanger: true,
      run: () => askToDelete(tools, message, may),
    },
  ];
}

/** Returns true for a waiting message that a draft can hold. @param {import('../../../index.js').Pending} pending */
function isWaitingText({ error, sent, files, fields: { attachments, forward, poll, metadata, contentType } }) {
  return !(error || sent || files?.length || attachments?.length || forward || poll || metadata || contentType);
}

/** @param {Tools} tools @param {Message} message @returns {MaybeAction[]} */
function unsentActions(tools, message) {
  const { t, viewer, overlay, signals } = tools;
  const { clientMsgId = '' } = message;
  const pending = viewer.client.pending.find(({ id }) => id === clientMsgId);
  const canCorrect = pending && isWaitingText(pending) && signals.isHandled('rewrite');
  const discard = async () => {
    if (!(await viewer.client.cancel(clientMsgId))) overlay.notify(t.mayBeSent);
  };
  return [
    copyAction(tools, message),
    canCorrect && { id: 'edit', label: t.writeAgain, icon: 'edit', run: () => signals.emit('rewrite', pending) },
    { id: 'delete', label: t.discard, icon: 'trash', isDanger: true, run: discard },
  ];
}

/** @param {Tools} tools @param {Message} message @returns {MenuAction[]} */
function actionsOf(tools, message) {
  const { chat, select } = tools;
  if (!chat) return message.seq ? [] : unsentActions(tools, message).filter((action) => !!action);
  const builtIn = message.seq ? storedActions(tools, chat, message) : unsentActions(tools, message);
  return select(builtIn, { menu: 'message', chat, message });
}

/** @param {MenuAction} action */
const isReact = ({ id }) => id === 'react';

/**
 * A vote is a reaction, so without the feature `polls`, it needs that action.
 * @param {Tools} tools
 * @param {Message} message
 * @param {number} index
 */
function vote({ t, viewer: { client }, overlay, chat, select, hasPolls }, message, index) {
  const poll = readPoll(message, serverNow(client));
  if (!chat || !poll) return;
  const run = () => withoutRejection(toggleVote(client, message, index));
  const action = { id: 'react', label: t.react, run };
  if (!hasPolls && !select([action], { menu: 'message', chat, message }).some(isReact)) return;
  if (poll.options[index].canToggle) overlay.attempt(run);
  else overlay.notify(poll.hasEnded ? t.poll.ended : t.poll.full);
}

/**
 * The result never changes. Its functions read the chat and the app's hooks when they are called.
 * @param {List} surroundings
 * @returns {import('./types.js').ListActions}
 */
export function useListActions(surroundings) {
  const latest = useLatest(useTools(surroundings));
  return useMemo(
    () => ({
      async openMenu(message) {
        const { client } = latest.current.viewer;
        const ban = needsBan(latest.current, message) ? await findBan(client, message.chat, message.sender) : undefined;
        const tools = { ...latest.current, ban };
        const actions = actionsOf(tools, originalOf(message));
        tools.overlay.menu({
          actions: actions.map((action) => (isReact(action) ? moreReactions(tools, message) : action)),
          reactions: actions.some(isReact) ? quickReactions(tools, message) : undefined,
        });
      },
      toggleReaction(message, reaction) {
        const tools = latest.current;
        if (!hasReacted(message, reaction) && !allowsReaction(tools.viewer.policies, reaction)) return;
        if (actionsOf(tools, message).some(isReact)) tools.overlay.attempt(() => react(tools, message, reaction));
      },
      vote: (message, index) => vote(latest.current, message, index),
      replyActionOf(message) {
        const tools = latest.current;
        const action = actionsOf(tools, message).find(({ id }) => id === 'reply');
        return action && (() => tools.overlay.attempt(() => action.run()));
      },
      jump: (seq) => latest.current.jump(seq),
      rewrite: (pending) => latest.current.signals.emit('rewrite', pending),
      canRewrite: () => latest.current.signals.isHandled('rewrite'),
    }),
    [latest],
  );
}
