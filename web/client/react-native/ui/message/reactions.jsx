import { Pressable, StyleSheet, View } from 'react-native';
import { Backdrop } from '../base/backdrop.jsx';
import { Label } from '../base/label.jsx';
import { common } from '../base/metrics.js';
import { useList } from '../chat/list_context.js';
import { useTexts, useTheme } from '../contexts.js';
import { useShownReactions } from './shown_reactions.js';

/** @typedef {import('../../../index.js').Reaction} Reaction */

/** @param {Reaction & {onPress: () => void}} props */
function Chip({ reaction, count, mine = false, onPress }) {
  const t = useTexts();
  const { fill, strong, border } = useTheme();
  const name = Object.entries(t.reactionNames).find(([emoji]) => emoji === reaction)?.[1] ?? reaction;
  return (
    <Pressable
      role="checkbox"
      aria-label={`${name}, ${count}`}
      aria-checked={mine}
      onPress={onPress}
      style={[common.target, common.center, styles.target]}
    >
      <View style={[common.row, styles.chip, { backgroundColor: fill, borderColor: mine ? strong : border }]}>
        <Label kind="small" numberOfLines={1} style={styles.emoji}>
          {reaction}
        </Label>
        <Label kind="captionBold" color={mine ? 'strong' : 'muted'}>
          {count}
        </Label>
      </View>
    </Pressable>
  );
}

/**
 * The reactions below a bubble. A tap adds or removes the user's own.
 * @param {import('../index.js').MessageTextProps} props
 */
export function Reactions({ message, isOwn }) {
  const { toggleReaction } = useList();
  const reactions = useShownReactions(message);
  if (reactions.length === 0) return null;
  return (
    <View style={[styles.reactions, isOwn && styles.own]}>
      {reactions.map((one) => (
        <Backdrop key={one.reaction} name={one.mine ? 'ownBubble' : 'bubble'}>
          <Chip {...one} onPress={() => toggleReaction(message, one.reaction)} />
        </Backdrop>
      ))}
    </View>
  );
}

const styles = StyleSheet.create({
  // The targets are higher than their chips, and overlap the bubble's edge.
  reactions: {
    flexDirection: 'row',
    flexWrap: 'wrap',
    columnGap: 4,
    marginTop: -13,
    marginBottom: -4,
    marginHorizontal: 6,
  },
  own: { justifyContent: 'flex-end' },
  target: { maxWidth: '100%' },
  chip: { gap: 4, paddingHorizontal: 8, paddingVertical: 3, borderRadius: 999, borderWidth: 1 },
  emoji: { flexShrink: 1 },
});
