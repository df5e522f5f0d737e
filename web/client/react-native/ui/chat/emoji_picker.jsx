// Lets the user select any emoji. The app supplies the data, which would otherwise enlarge every bundle.
import { useCallback, useMemo, useState } from 'react';
import { StyleSheet, View } from 'react-native';
import { searchEmoji, withTone } from '../../../view/text/emoji_search.js';
import { Touchable } from '../base/button.jsx';
import { Chip, Chips } from '../base/chips.jsx';
import { Label } from '../base/label.jsx';
import { List } from '../base/list.jsx';
import { common, TARGET } from '../base/metrics.js';
import { SearchField } from '../base/search_field.jsx';
import { useParts, useServices, useTexts } from '../contexts.js';
import { useSubscreen } from '../people/subscreen.jsx';

/**
 * @typedef {import('../index.js').Emoji} Emoji
 * @typedef {(emoji: string) => void} OnPick
 */

/** By their number in the data. Group 2 has parts, such as hair styles. */
const GROUPS = /** @type {const} */ ([
  'smileys',
  'people',
  undefined,
  'nature',
  'food',
  'travel',
  'activities',
  'objects',
  'symbols',
  'flags',
]);
const HANDS = ['✋', '✋🏻', '✋🏼', '✋🏽', '✋🏾', '✋🏿'];

/** Also finds an emoji that the user has typed, in its own skin tone. @param {Emoji[]} all @param {string} query */
function find(all, query) {
  const typed = all.find(({ skins }) => skins?.some(({ emoji }) => emoji === query));
  return typed ? [{ ...typed, emoji: query, skins: undefined }] : searchEmoji(all, query);
}

/** @param {{entries: Emoji[], tone: number, width: number, onPick: OnPick}} props */
function Grid({ entries, tone, width, onPick }) {
  const columns = Math.max(1, Math.floor(width / TARGET));
  const rows = useMemo(
    () =>
      Array.from({ length: Math.ceil(entries.length / columns) }, (_, i) =>
        entries.slice(i * columns, (i + 1) * columns),
      ),
    [entries, columns],
  );
  const renderItem = useCallback(
    (/** @type {{item: Emoji[]}} */ { item }) => (
      <View style={common.row}>
        {item.map((entry) => (
          <Touchable
            key={entry.emoji}
            aria-label={entry.annotation}
            onPress={() => onPick(withTone(entry, tone))}
            style={[common.center, { width: width / columns }]}
          >
            <Label maxFontSizeMultiplier={1.25} style={styles.emoji}>
              {withTone(entry, tone)}
            </Label>
          </Touchable>
        ))}
      </View>
    ),
    [tone, width, columns, onPick],
  );
  return (
    <List data={rows} keyExtractor={([first]) => first.emoji} renderItem={renderItem} estimatedItemSize={TARGET} />
  );
}

/** @param {{all: Emoji[], onPick: OnPick}} props */
function EmojiPicker({ all, onPick }) {
  const t = useTexts();
  const { Empty } = useParts();
  const [typed, setTyped] = useState('');
  const [group, setGroup] = useState(0);
  const [tone, setTone] = useState(0);
  const [width, setWidth] = useState(0);
  const query = typed.trim();
  const entries = useMemo(
    () => (query ? find(all, query) : all.filter((entry) => entry.group === group)),
    [all, query, group],
  );
  return (
    <View style={common.fill} onLayout={({ nativeEvent }) => setWidth(nativeEvent.layout.width)}>
      <SearchField label={t.searchEmoji} value={typed} onChangeText={setTyped} />
      {!query && (
        <Chips>
          {GROUPS.map(
            (name, number) =>
              name && (
                <Chip
                  key={name}
                  text={t.emojiGroups[name]}
                  isSelected={number === group}
                  onPress={() => setGroup(number)}
                />
              ),
          )}
        </Chips>
      )}
      {entries.length === 0 && <Empty screen="Chat" title={t.noEmoji} />}
      {entries.length > 0 && width > 0 && <Grid key={query || group} {...{ entries, tone, width, onPick }} />}
      {entries.some(({ skins }) => skins) && (
        <Chips>
          {Object.values(t.skinTones).map((name, number) => (
            <Chip
              key={name}
              text={HANDS[number]}
              aria-label={`${t.skinTone}, ${name}`}
              isSelected={number === tone}
              onPress={() => setTone(number)}
            />
          ))}
        </Chips>
      )}
    </View>
  );
}

/** Returns the function that opens the picker, if the app has the service `emoji`. */
export function useEmojiPicker() {
  const t = useTexts();
  const services = useServices();
  const show = useSubscreen('Chat');
  if (!services.emoji) return undefined;
  return (/** @type {OnPick} */ onPick) => {
    const all = (services.emoji?.() ?? []).filter(({ group }) => GROUPS[group]);
    show(t.react, (dismiss) => <EmojiPicker all={all} onPick={(emoji) => dismiss(() => onPick(emoji))} />);
  };
}

const styles = StyleSheet.create({
  emoji: { fontSize: 28, lineHeight: 36 },
});
