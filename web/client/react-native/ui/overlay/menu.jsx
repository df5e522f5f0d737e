import { StyleSheet, Text, View } from 'react-native';
import { Touchable } from '../base/button.jsx';
import { Icon } from '../base/icon.jsx';
import { Label } from '../base/label.jsx';
import { common, TARGET } from '../base/metrics.js';
import { useTexts, useTheme } from '../contexts.js';
import { useDismissal } from './dismissal.js';
import { Popup } from './popup.jsx';

/**
 * @typedef {import('../index.js').MenuProps} MenuProps
 * @typedef {import('../internal.js').Dismiss} Dismiss
 * @typedef {import('../internal.js').MenuAction} MenuAction
 */

/** @param {{reactions: NonNullable<MenuProps['reactions']>, dismiss: Dismiss}} props */
function Reactions({ reactions, dismiss }) {
  const { border, ownBubble, text } = useTheme();
  return (
    <View style={[common.row, styles.reactions, { borderColor: border }]}>
      {reactions.map(({ emoji, label, isOn, run }) => (
        <Touchable
          key={emoji}
          role="checkbox"
          aria-label={label}
          aria-checked={isOn}
          onPress={() => dismiss(run)}
          style={[common.center, styles.reaction, isOn && { backgroundColor: ownBubble }]}
        >
          <Text maxFontSizeMultiplier={1.25} style={[styles.emoji, { color: text }]}>
            {emoji}
          </Text>
        </Touchable>
      ))}
    </View>
  );
}

/**
 * The icon is at the end, so that the labels line up with those of an app's actions.
 * @param {{action: MenuAction, dismiss: Dismiss}} props
 */
function Item({ action: { label, icon, isDanger, run }, dismiss }) {
  return (
    <Touchable aria-label={label} onPress={() => dismiss(run)} style={[common.row, styles.item]}>
      <Label color={isDanger ? 'danger' : 'text'} style={common.fill}>
        {label}
      </Label>
      {icon && <Icon name={icon} size={20} color={isDanger ? 'danger' : 'muted'} />}
    </Touchable>
  );
}

/** @param {MenuProps} props */
export function Menu({ title, text, actions, reactions = [], onClose }) {
  const t = useTexts();
  const dismissal = useDismissal(onClose);
  return (
    <Popup dismissal={dismissal} place="bottom" label={title || t.menu}>
      {reactions.length > 0 && <Reactions reactions={reactions} dismiss={dismissal.dismiss} />}
      <View style={styles.list}>
        {title ? (
          <Label role="heading" kind="smallBold" color="muted" style={styles.item}>
            {title}
          </Label>
        ) : null}
        {text ? <Label style={styles.item}>{text}</Label> : null}
        {actions.map((action) => (
          // Variants of an action share an ID.
          <Item key={`${action.id} ${action.label}`} action={action} dismiss={dismissal.dismiss} />
        ))}
      </View>
    </Popup>
  );
}

const styles = StyleSheet.create({
  reactions: {
    flexWrap: 'wrap',
    justifyContent: 'space-evenly',
    paddingVertical: 10,
    borderBottomWidth: StyleSheet.hairlineWidth,
  },
  reaction: { borderRadius: TARGET / 2 },
  emoji: { fontSize: 26 },
  list: { paddingVertical: 8 },
  item: { gap: 12, paddingHorizontal: 20, paddingVertical: 12 },
});
