import { StyleSheet, View } from 'react-native';
import { useTexts, useTheme } from '../contexts.js';
import { IconButton, Touchable } from './button.jsx';
import { Label } from './label.jsx';
import { common, GUTTER, LARGE_SCALE } from './metrics.js';

/** @typedef {import('../index.js').HeaderProps} HeaderProps */

/**
 * The header has room for two lines, so that a typing indicator cannot move the messages. A plain title may use both.
 * @param {HeaderProps} props
 */
function Identity({ title, subtitle, avatar, onBack }) {
  const { scale } = useTheme();
  const isTopLevel = !onBack && !avatar && !subtitle;
  return (
    <>
      {scale < LARGE_SCALE && avatar}
      <View style={common.fill}>
        <Label role="heading" kind={isTopLevel ? 'title' : 'heading'} numberOfLines={avatar || subtitle ? 1 : 2}>
          {title}
        </Label>
        {subtitle ? (
          <Label kind="small" color="muted" numberOfLines={1}>
            {subtitle}
          </Label>
        ) : null}
      </View>
    </>
  );
}

/** @param {HeaderProps} props */
export function Header(props) {
  const { title, subtitle, actions, onBack, onPress } = props;
  const t = useTexts();
  const { fill, border, scale } = useTheme();
  // There is always room for a subtitle, which can appear at any time.
  const minHeight = Math.max(56, Math.ceil(44 * scale) + 8);
  const identityStyle = [common.row, styles.identity, !onBack && styles.first];
  return (
    <View style={[common.row, styles.header, { minHeight, backgroundColor: fill, borderColor: border }]}>
      {onBack && <IconButton icon="back" label={t.goBack} onPress={() => onBack()} />}
      {onPress ? (
        <Touchable
          aria-label={subtitle ? `${title}, ${subtitle}` : title}
          accessibilityHint={t.aboutChat}
          onPress={() => onPress()}
          style={identityStyle}
        >
          <Identity {...props} />
        </Touchable>
      ) : (
        <View style={identityStyle}>
          <Identity {...props} />
        </View>
      )}
      {actions}
    </View>
  );
}

const styles = StyleSheet.create({
  header: { paddingHorizontal: 4, borderBottomWidth: StyleSheet.hairlineWidth },
  identity: { flex: 1, gap: 12, paddingEnd: 8, borderRadius: 12 },
  first: { paddingStart: GUTTER - 4 },
});
