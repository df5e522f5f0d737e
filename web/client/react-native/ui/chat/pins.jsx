// The bar with a chat's pinned messages, and the list of all of them.
import { useState } from 'react';
import { ScrollView, StyleSheet, View } from 'react-native';
import { useThreadRoot } from '../../../react/index.js';
import { hasVanished } from '../../../view/lines.js';
import { IconButton, Touchable } from '../base/button.jsx';
import { Icon } from '../base/icon.jsx';
import { Label } from '../base/label.jsx';
import { common, GUTTER } from '../base/metrics.js';
import { useTexts, useTheme } from '../contexts.js';
import { FoundRow } from '../lists/found_row.jsx';
import { inOneLine } from '../lists/list_row.jsx';
import { useShown } from '../lists/row_viewer.js';
import { useSubscreen } from '../people/subscreen.jsx';
import { useSignals } from '../signals.js';
import { useChatOf } from '../viewer.js';

/** @param {import('../../../index.js').Chat} [chat] */
const newestFirst = (chat) => [...(chat?.pinnedMessages ?? [])].sort((a, b) => b - a);

/** @param {string} chat @param {number} seq */
function usePinned(chat, seq) {
  const message = useThreadRoot(chat, seq); // it finds any message
  return message && !hasVanished(message) ? message : undefined;
}

/** @param {{chat: string, seq: number, onPress: () => void}} props */
function PinRow({ chat, seq, onPress }) {
  const message = usePinned(chat, seq);
  return message ? <FoundRow message={message} onPress={onPress} /> : null;
}

/** @param {{chat: string, onSelect: (seq: number) => void}} props */
function PinList({ chat, onSelect }) {
  const pins = newestFirst(useChatOf(chat));
  return (
    <ScrollView>
      {pins.map((seq) => (
        <PinRow key={seq} chat={chat} seq={seq} onPress={() => onSelect(seq)} />
      ))}
    </ScrollView>
  );
}

/** A tap goes to the message, and the bar then shows the next older pin. @param {{chat: string, pins: number[]}} props */
function Bar({ chat, pins }) {
  const t = useTexts();
  const { border } = useTheme();
  const signals = useSignals({ chat }, {});
  const show = useSubscreen('Chat');
  const [index, setIndex] = useState(0);
  const message = usePinned(chat, pins[index]);
  const title = pins.length > 1 ? `${t.pinnedMessage} · ${t.position(index + 1, pins.length)}` : t.pinnedMessage;
  const { author = '', text: preview = '…' } = useShown(message, { omitsPerson: true }) ?? {};
  const text = inOneLine(author ? `${author}: ${preview}` : preview);

  function showMessage() {
    signals.emit('jump', pins[index]);
    setIndex((index + 1) % pins.length);
  }
  const showAll = () =>
    show(t.pinnedOnes, (dismiss) => (
      <PinList chat={chat} onSelect={(seq) => dismiss(() => signals.emit('jump', seq))} />
    ));

  return (
    <View style={[common.row, styles.bar, { borderColor: border }]}>
      <Touchable aria-label={`${title}, ${text}`} onPress={showMessage} style={[common.row, styles.pin]}>
        <Icon name="pin" size={18} color="strong" />
        <View style={common.fill}>
          <Label kind="captionBold" color="strong" numberOfLines={1}>
            {title}
          </Label>
          <Label kind="small" numberOfLines={1}>
            {text}
          </Label>
        </View>
      </Touchable>
      {pins.length > 1 && <IconButton icon="list" label={t.pinnedOnes} color="muted" onPress={showAll} />}
    </View>
  );
}

/** @param {Pick<import('../index.js').ChatProps, 'chat'>} props */
export function PinBar({ chat: target }) {
  const chat = useChatOf(target);
  const pins = newestFirst(chat);
  return chat && pins.length > 0 ? <Bar key={pins.join()} chat={chat.id} pins={pins} /> : null;
}

const styles = StyleSheet.create({
  bar: { paddingEnd: 4, borderBottomWidth: StyleSheet.hairlineWidth },
  pin: { flex: 1, gap: 12, paddingHorizontal: GUTTER, paddingVertical: 4 },
});
