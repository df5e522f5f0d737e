// Lists and searches the rooms that any user can join.
import { memo, useState } from 'react';
import { StyleSheet, View } from 'react-native';
import { truncate } from '../../../text.js';
import { sanitizeName } from '../../../view/names.js';
import { canRead } from '../../../view/roles.js';
import { useAnnouncement } from '../base/announce.js';
import { Banner } from '../base/banner.jsx';
import { Button, Touchable } from '../base/button.jsx';
import { Label } from '../base/label.jsx';
import { List } from '../base/list.jsx';
import { common, GUTTER } from '../base/metrics.js';
import { SearchField } from '../base/search_field.jsx';
import { Spinner } from '../base/spinner.jsx';
import { useParts, useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { problemOf } from '../overlay/problem.js';
import { useLatest } from '../stable.js';
import { useChatOf, useViewer } from '../viewer.js';
import { useRooms } from './search.js';

/**
 * @typedef {import('./search.js').Room} Room
 * @typedef {{current: (room: Room) => void}} Select
 */

const WORDS_MAX = 64; // characters

/** @param {Room} room */
const nameOf = ({ chat, name = '' }) => sanitizeName(name) || chat;

/** @param {import('../internal.js').AllTexts} t @param {Pick<Room, 'channel' | 'memberCount'>} room */
const sizeOf = (t, { channel, memberCount = 0 }) => (channel ? t.subscribers(memberCount) : t.members(memberCount));

/** @param {import('../../../index.js').Chat} [chat] */
const isMemberOf = (chat) => chat !== undefined && chat.role !== 'none';

const RoomRow = memo(function RoomRow(/** @type {{room: Room, select: Select}} */ { room, select }) {
  const t = useTexts();
  const { Avatar } = useParts();
  const name = nameOf(room);
  const details = [sizeOf(t, room), isMemberOf(useChatOf(room.chat)) && t.rooms.joined].filter(Boolean);
  return (
    <Touchable
      testID={`room-${room.chat}`}
      aria-label={[name, ...details].join(', ')}
      onPress={() => select.current(room)}
      style={[common.row, styles.row]}
    >
      <Avatar id={room.chat} name={name} size={40} isGroup />
      <View style={common.fill}>
        <Label kind="bold" numberOfLines={2}>
          {name}
        </Label>
        <Label kind="small" color="muted">
          {details.join(' · ')}
        </Label>
      </View>
    </Touchable>
  );
});

/** @param {ReturnType<typeof useRooms>} props */
function Progress({ isLoading, error, next, loadMore }) {
  const t = useTexts();
  const problem = error && !isLoading ? problemOf(error) : '';
  useAnnouncement(problem);
  if (isLoading) return <Spinner style={styles.spinner} />;
  if (!problem) return next ? <Button label={t.more} onPress={loadMore} /> : null;
  return (
    <Banner icon="alert" text={problem}>
      <Button label={t.retry} onPress={loadMore} />
    </Banner>
  );
}

/** @param {{words: string, select: Select}} props */
function Results({ words, select }) {
  const t = useTexts();
  const { Empty } = useParts();
  const results = useRooms(words);
  const { rooms, next, isLoading, error } = results;
  if (rooms.length > 0)
    return (
      <List
        data={rooms}
        keyExtractor={({ chat }) => chat}
        renderItem={({ item }) => <RoomRow room={item} select={select} />}
        estimatedItemSize={60}
        ListFooterComponent={<Progress {...results} />}
      />
    );
  if (isLoading || error || next) return <Progress {...results} />;
  return <Empty screen="NewChat" title={words ? t.nothingCalled(words) : t.rooms.none} />;
}

/** @param {{onOpen: (chat: string) => void}} props */
export function RoomDirectory({ onOpen }) {
  const t = useTexts();
  const overlay = useOverlay();
  const viewer = useViewer();
  const { client } = viewer;
  const [text, setText] = useState('');
  const words = truncate(text.trim(), WORDS_MAX);

  /** Opens a room that the user can read. Otherwise asks whether to join it. @param {Room} room */
  async function enter(room) {
    const { chat } = room;
    if (isMemberOf(client.chat(chat))) return onOpen(chat);
    const found = await client.peek({ chat });
    if (found.channel && canRead(viewer, found)) return onOpen(chat);
    const action = found.channel ? t.joinChannel : t.joinGroup;
    if (!(await overlay.confirm({ title: t.joinAsk(nameOf(room), sizeOf(t, found)), action }))) return;
    await client.join({ chat });
    onOpen(chat);
  }

  /** @param {Error} error */
  const report = (error) =>
    overlay.notify({ not_found: t.rooms.gone, denied: t.cannotJoin }[error.name] ?? problemOf(error));
  const select = useLatest((/** @type {Room} */ room) => enter(room).catch(report));
  return (
    <>
      <SearchField label={t.rooms.search} value={text} onChangeText={setText} />
      <Results key={words} words={words} select={select} />
    </>
  );
}

const styles = StyleSheet.create({
  row: { minHeight: 60, gap: 14, paddingHorizontal: GUTTER, paddingVertical: 8 },
  spinner: { padding: 16 },
});
