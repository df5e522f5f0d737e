import { encryptQuestion } from '../../../view/encrypt_question.js';
import { Screen, ScreenHeader } from '../base/screen.jsx';
import { useParts, useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { RoomDirectory } from '../rooms/room_directory.jsx';
import { useHasDirectory } from '../rooms/search.js';
import { useLatest } from '../stable.js';
import { useViewer } from '../viewer.js';
import { ActionRow } from './action_row.jsx';
import { BlockedUsers } from './blocked_users.jsx';
import { useBlocked } from './blocking.js';
import { canCreate, canEncrypt, canEncryptWith, canMessage, directTarget } from './direct_chat.js';
import { NewGroup } from './new_group.jsx';
import { PeopleSearch } from './people_search.jsx';
import { useSubscreen } from './subscreen.jsx';

/** @typedef {import('../index.js').NewChatProps} NewChatProps */

/**
 * Finds the other user of a direct chat. Users get their own notes by typing their own ID.
 * @param {Pick<Parameters<typeof PeopleSearch>[0], 'onPick' | 'shortcuts'> & {canPick: typeof canMessage}} props
 */
function PeerSearch({ canPick, ...props }) {
  const t = useTexts();
  const viewer = useViewer();
  return (
    <PeopleSearch
      {...props}
      isOffered={(user, query) => (user !== viewer.me || user === query) && canPick(viewer, user)}
      askUnknown={(user) => ({ title: t.startAsk(user), text: `${t.neverSeen([user])} ${t.checkId}`, action: t.start })}
    />
  );
}

/**
 * Two users have only one direct chat, so an existing one is converted.
 * @param {{onCreated: (chat: string) => void}} props
 */
function NewEncryptedChat({ onCreated }) {
  const t = useTexts();
  const overlay = useOverlay();
  const { client, names } = useViewer();

  /** @param {string} user */
  async function start(user) {
    const old = client.directWith(user);
    if (old?.encrypted && old.role !== 'none') return onCreated(old.id);
    const isPlain = old && !old.encrypted;
    if (isPlain) {
      const question = await encryptQuestion(t, client, { chat: old.id, user, name: names.labelOf(user) });
      if (!(await overlay.confirm(question))) return;
    }
    if (!client.connection.live) overlay.notify(t.beginsLater);
    // Both requests are queued at once, so that no message can get between them.
    const [, { chat }] = await Promise.all([
      isPlain && old.role === 'none' && client.createDirect(user), // starts a deleted chat again
      isPlain ? client.encryptChat(old.id) : client.createDirect(user, { encrypted: true }),
    ]);
    onCreated(chat);
  }

  return <PeerSearch canPick={canEncryptWith} onPick={start} />;
}

/** @param {Pick<NewChatProps, 'onOpenChat'>} props */
function Shortcuts({ onOpenChat }) {
  const t = useTexts();
  const viewer = useViewer();
  const hasBlocked = useBlocked().length > 0;
  const hasDirectory = useHasDirectory();
  const show = useSubscreen('NewChat');
  const open = useLatest(onOpenChat);

  /** @param {import('../internal.js').Dismiss} dismiss */
  const opening = (dismiss) => (/** @type {string} */ chat) => dismiss(() => open.current({ chat }));
  /** @param {string} title @param {boolean} isEncrypted */
  const showGroup = (title, isEncrypted) =>
    show(title, (dismiss) => <NewGroup isEncrypted={isEncrypted} onCreated={opening(dismiss)} />);
  const showEncrypted = () => show(t.newEncrypted, (dismiss) => <NewEncryptedChat onCreated={opening(dismiss)} />);
  const showRooms = () => show(t.browseRooms, (dismiss) => <RoomDirectory onOpen={opening(dismiss)} />);
  const showBlocked = () => show(t.blockedPeople, () => <BlockedUsers />);
  return (
    <>
      {canCreate(viewer) && <ActionRow icon="people" label={t.newGroup} run={() => showGroup(t.newGroup, false)} />}
      {canEncrypt(viewer) && <ActionRow icon="lock" label={t.newEncrypted} run={showEncrypted} />}
      {canCreate(viewer) && canEncrypt(viewer) && (
        <ActionRow icon="lock" label={t.newEncryptedGroup} run={() => showGroup(t.newEncryptedGroup, true)} />
      )}
      {hasDirectory && <ActionRow icon="search" label={t.browseRooms} run={showRooms} />}
      {hasBlocked && <ActionRow icon="block" label={t.blockedPeople} run={showBlocked} />}
    </>
  );
}

/** @param {NewChatProps} props */
export function NewChat({ onOpenChat, onBack, headerActions, style }) {
  const t = useTexts();
  const { Status } = useParts();
  const { client } = useViewer();
  return (
    <Screen name="NewChat" onBack={onBack} headerActions={headerActions} style={style}>
      <ScreenHeader screen="NewChat" title={t.newDirect} actions={headerActions} onBack={onBack} />
      <Status />
      <PeerSearch
        canPick={canMessage}
        shortcuts={<Shortcuts onOpenChat={onOpenChat} />}
        onPick={(user) => onOpenChat({ chat: directTarget(client, user) })}
      />
    </Screen>
  );
}
