// Selects the chats that the list shows.
import { useState } from 'react';
import { useChats, useThreads } from '../../../react/index.js';
import { withoutBadge } from '../../../view/blocked.js';
import { badgeText, belongsInList, endedWithUnsent, isUnread } from '../../../view/chat_list.js';
import { fold } from '../../../matching.js';
import { Badge } from '../base/badge.jsx';
import { Chip, Chips } from '../base/chips.jsx';
import { SearchField } from '../base/search_field.jsx';
import { useFeature, useTexts } from '../contexts.js';
import { titleOf } from '../../../view/titles.js';
import { useClientValue, useViewer } from '../viewer.js';
import { useHiddenRequests, useVisibleThreads } from './hidden_requests.js';
import { useUnsentGroups } from './unsent_group.jsx';

/** @typedef {import('../../../index.js').Chat} Chat */
/** @typedef {'all' | 'unread' | 'archived' | 'hidden'} Folder */

/** @type {Record<Folder, (chat: Chat, isHidden: boolean) => boolean>} */
const FOLDERS = {
  all: (chat, isHidden) => !chat.archived && !isHidden,
  unread: (chat) => !chat.archived && isUnread(chat),
  archived: (chat) => chat.archived,
  hidden: (chat, isHidden) => !chat.archived && isHidden,
};

/** Returns the rows of the ended chats that have an unsent message. @returns {Chat[]} */
function useEndedRows() {
  const viewer = useViewer();
  useClientValue('pending', ({ pending }) => endedWithUnsent(viewer, pending).length);
  const { pending } = viewer.client;
  return endedWithUnsent(viewer, pending).map((chat) => ({
    ...chat,
    pendingMessage: pending.findLast(({ type, fields }) => type === 'send' && fields.chat === chat.id),
    failed: true,
  }));
}

export function useFilter() {
  const viewer = useViewer();
  const hasSearch = useFeature('search');
  const [text, setText] = useState('');
  const [folder, setFolder] = useState(/** @type {Folder} */ ('all'));

  const groups = useUnsentGroups();
  const all = [...useEndedRows(), ...useChats()];
  const isLoading = useClientValue('me', ({ me }) => me.loading); // belongsInList() reads it
  // An unread thread returns a cleared chat to the list.
  useClientValue('threads', () => all.filter((chat) => chat.cleared && belongsInList(viewer, chat)).length);
  const requests = useHiddenRequests();
  const hidden = new Set(all.filter((chat) => requests.has(chat)).map(({ id }) => id));
  const listed = all
    .filter((chat) => chat.pendingMessage || belongsInList(viewer, chat))
    .map((chat) => (hidden.has(chat.id) ? withoutBadge(chat) : chat));
  const rows = [...groups, ...listed];
  const chatsIn = (/** @type {Folder} */ name) => rows.filter((chat) => FOLDERS[name](chat, hidden.has(chat.id)));
  const archivedCount = chatsIn('archived').length;
  const hiddenCount = chatsIn('hidden').length;
  if ((folder === 'archived' && archivedCount === 0) || (folder === 'hidden' && hiddenCount === 0)) setFolder('all');

  // A search covers the archive, because the user may not remember having archived a chat.
  const query = hasSearch ? fold(text.trim()) : '';
  const matches = (/** @type {Chat} */ chat) => fold(`${titleOf(viewer, chat)} ${chat.peer}`).includes(query);
  return {
    chats: query ? rows.filter((chat) => matches(chat) && !hidden.has(chat.id)) : chatsIn(folder),
    listed,
    isLoading,
    archivedCount,
    hiddenCount,
    requests,
    folder,
    setFolder,
    isSearching: query !== '',
    text,
    setText,
  };
}

/** @param {{requests: ReturnType<typeof useHiddenRequests>, onPress: () => void}} props */
function ThreadsChip({ requests, onPress }) {
  const t = useTexts();
  const { available } = useThreads();
  const threads = useVisibleThreads(requests);
  if (!available) return null;
  const unread = threads.filter((item) => item.unread > 0).length;
  const mentions = threads.some((item) => item.mentions > 0);
  const label = [t.threads, unread && t.unreadThreads(unread), mentions && t.mentionsYouInThread];
  return (
    <Chip text={t.threads} aria-label={label.filter(Boolean).join(', ')} onPress={() => onPress()}>
      {mentions && <Badge value="@" />}
      {unread > 0 && <Badge value={badgeText({ unread })} />}
    </Chip>
  );
}

/** @param {{filter: ReturnType<typeof useFilter>, onOpenThreads?: () => void}} props */
export function Filters({ filter, onOpenThreads }) {
  const t = useTexts();
  const hasSearch = useFeature('search');
  const hasThreads = useFeature('threads');
  /** @param {Folder} folder @param {string} text */
  const chip = (folder, text) => (
    <Chip text={text} isSelected={filter.folder === folder} onPress={() => filter.setFolder(folder)} />
  );
  return (
    <>
      {hasSearch && <SearchField label={t.search} value={filter.text} onChangeText={filter.setText} />}
      {!filter.isSearching && (
        <Chips>
          {chip('all', t.filterAll)}
          {chip('unread', t.filterUnread)}
          {hasThreads && onOpenThreads && <ThreadsChip requests={filter.requests} onPress={onOpenThreads} />}
          {filter.archivedCount > 0 && chip('archived', t.archivedChats(filter.archivedCount))}
          {filter.hiddenCount > 0 && chip('hidden', t.hiddenRequests(filter.hiddenCount))}
        </Chips>
      )}
    </>
  );
}
