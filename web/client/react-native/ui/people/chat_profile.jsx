// The top of ChatInfo: what the chat is, and what the user can do with it.
import { StyleSheet, View } from 'react-native';
import { usePresence } from '../../../react/index.js';
import { isMuted } from '../../../view/chat_list.js';
import { ChatAvatar } from '../base/avatars.jsx';
import { Touchable } from '../base/button.jsx';
import { Icon } from '../base/icon.jsx';
import { Label } from '../base/label.jsx';
import { common, GUTTER, LARGE_SCALE } from '../base/metrics.js';
import { useClock } from '../clock.js';
import { useTexts, useTheme } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { subtitleOf, titleOf } from '../../../view/titles.js';
import { useViewer } from '../viewer.js';
import { ActionRow } from './action_row.jsx';
import { useBlocked } from './blocking.js';
import { useChatActions } from './chat_actions.js';

/** @typedef {import('../../../index.js').Chat} Chat */
/** @typedef {import('../internal.js').MenuAction} MenuAction */

const TILES = ['pin-chat', 'mute', 'archive'];

/** @param {{icon?: import('../internal.js').IconName, text: string}} props */
function Note({ icon, text }) {
  return (
    <View style={[common.row, styles.note]}>
      {icon && <Icon name={icon} size={14} />}
      <Label kind="small" color="muted" style={styles.centered}>
        {text}
      </Label>
    </View>
  );
}

/** @param {{chat: Chat, memberCount: number}} props */
export function ChatProfile({ chat, memberCount }) {
  const t = useTexts();
  const viewer = useViewer();
  const isDirect = chat.kind === 'direct';
  const presence = usePresence(isDirect ? [chat.peer] : []).get(chat.peer);
  const isBlocked = useBlocked().includes(chat.peer);
  const title = titleOf(viewer, chat);
  const subtitle = useClock(() => subtitleOf(viewer, chat, presence, memberCount));
  return (
    <View style={styles.profile}>
      <ChatAvatar chat={chat} name={title} size={96} />
      <Label role="heading" kind="title" style={[styles.centered, styles.title]}>
        {title}
      </Label>
      {isDirect && title !== chat.peer && subtitle !== chat.peer && <Note text={chat.peer} />}
      {subtitle ? <Note text={subtitle} /> : null}
      {chat.encrypted && <Note icon="lock" text={t.encrypted} />}
      {isBlocked && <Note icon="block" text={t.youBlocked(title)} />}
      {!isDirect && chat.role === 'none' && <Note text={chat.channel ? t.notInChannel : t.notInGroup} />}
    </View>
  );
}

/** @param {MenuAction} props */
function Tile({ icon, label, run }) {
  const { attempt } = useOverlay();
  const { border } = useTheme();
  return (
    <Touchable aria-label={label} onPress={() => attempt(run)} style={[styles.tile, { borderColor: border }]}>
      {icon && <Icon name={icon} size={22} color="strong" />}
      <Label kind="caption" style={styles.centered}>
        {label}
      </Label>
    </Touchable>
  );
}

/** @param {{chat: Chat, onLeave?: () => void}} props */
export function ChatButtons({ chat, onLeave }) {
  const hasTiles = useTheme().scale < LARGE_SCALE;
  useClock(() => isMuted(chat));
  // The chat below this screen would remove an unread mark at once.
  const actions = useChatActions(onLeave)(chat).filter(({ id }) => id !== 'mark-unread');
  const tiles = actions.filter(({ id }) => hasTiles && TILES.includes(id));
  const rows = actions.filter((action) => !tiles.includes(action));
  return (
    <>
      <View style={styles.tiles}>
        {tiles.map((action) => (
          <Tile key={`${action.id} ${action.label}`} {...action} />
        ))}
      </View>
      {rows.map((action) => (
        <ActionRow key={`${action.id} ${action.label}`} {...action} />
      ))}
    </>
  );
}

const styles = StyleSheet.create({
  profile: { alignItems: 'center', gap: 2, paddingHorizontal: GUTTER, paddingTop: 24, paddingBottom: GUTTER },
  title: { marginTop: 10 },
  note: { maxWidth: '100%', gap: 6 },
  centered: { flexShrink: 1, maxWidth: '100%', textAlign: 'center' },
  tiles: { flexDirection: 'row', flexWrap: 'wrap', gap: 8, paddingHorizontal: GUTTER, paddingBottom: 8 },
  tile: { flexGrow: 1, minWidth: 64, alignItems: 'center', gap: 4, padding: 10, borderRadius: 16, borderWidth: 1 },
});
