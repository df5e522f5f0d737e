import { memberActions } from '../../../view/member_actions.js';
import { useSelectActions } from '../actions.js';
import { useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { titleOf } from '../../../view/titles.js';
import { useViewer } from '../viewer.js';
import { useBlockAction } from './blocking.js';
import { canMessage, directTarget } from './direct_chat.js';

/** @typedef {import('../../../index.js').Role} Role */

/**
 * Returns a function that opens the menu of another member.
 * @param {import('../../../index.js').Chat} chat
 * @param {import('../index.js').ChatInfoProps['onOpenChat']} onOpenChat
 * @returns {(user: string, role?: Role) => void}
 */
export function useMemberMenu(chat, onOpenChat) {
  const t = useTexts();
  const viewer = useViewer();
  const overlay = useOverlay();
  const select = useSelectActions();
  const blockAction = useBlockAction();
  const { client, names } = viewer;

  /** @param {string} title @param {string} action @param {() => Promise<unknown>} request */
  const confirmed = (title, action, request) => async () => {
    if (await overlay.confirm({ title, action, isDanger: true })) await request();
  };

  return (user, role) => {
    const name = names.listLabelOf(user);
    // The screens do not administer channels.
    const may = chat.channel ? undefined : memberActions(chat, role);
    const write = () => onOpenChat?.({ chat: directTarget(client, user) });
    const make = (/** @type {Role} */ to) => () => client.setRole(chat.id, user, to);
    const transfer = confirmed(t.ownerInstead(name), t.makeOwner, make('owner'));
    const remove = confirmed(t.removeAsk(name, titleOf(viewer, chat)), t.removeNow, () =>
      client.removeMembers(chat.id, [user]),
    );
    /** @type {import('../internal.js').MaybeAction[]} */
    const actions = [
      onOpenChat &&
        canMessage(viewer, user) && { id: 'message-user', icon: 'thread', label: t.writeToThem, run: write },
      may?.makeAdmin && { id: 'role', icon: 'person', label: t.makeAdmin, run: make('admin') },
      may?.makeMember && { id: 'role', icon: 'person', label: t.makeMember, run: make('member') },
      may?.makeOwner && { id: 'role', icon: 'people', label: t.makeOwnerAsk, run: transfer },
      may?.remove && { id: 'remove-member', icon: 'close', label: t.removeMember, isDanger: true, run: remove },
      blockAction(user, name),
    ];
    overlay.menu({ title: name, actions: select(actions, { menu: 'member', chat, user }) });
  };
}
