import { Image, StyleSheet, Text, View } from 'react-native';
import { hue, initialOf } from '../../../view/avatars.js';
import { useTexts, useTheme } from '../contexts.js';
import { common } from './metrics.js';

/** @typedef {import('../index.js').AvatarProps} AvatarProps */

/** `away` is a ring, so that it does not differ from `online` only in color. @param {AvatarProps} props */
function PresenceDot({ state, size }) {
  const t = useTexts();
  const theme = useTheme();
  if (state !== 'online' && state !== 'away' && state !== 'busy') return null;
  const color = { online: theme.online, away: theme.away, busy: theme.danger }[state];
  const side = Math.max(10, Math.round(size / 4));
  return (
    <View accessible role="img" aria-label={t.states[state]} style={[styles.presence, { backgroundColor: theme.fill }]}>
      <View
        style={[
          styles.dot,
          { width: side, height: side, borderColor: color },
          state !== 'away' && { backgroundColor: color },
        ]}
      />
    </View>
  );
}

/** The photo covers the initial once it has loaded, so a broken one needs no handling. @param {AvatarProps} props */
export function Avatar(props) {
  const { id, name, size, url, isGroup } = props;
  const { hues, hueText, font } = useTheme();
  const shape = { width: size, height: size, borderRadius: size * (isGroup ? 0.3 : 0.5) };
  return (
    <View style={shape}>
      <View aria-hidden style={[common.center, styles.face, shape, { backgroundColor: hues[hue(id)] }]}>
        <Text
          allowFontScaling={false}
          style={[styles.initial, { color: hueText, fontFamily: font, fontSize: size * 0.42 }]}
        >
          {initialOf(name)}
        </Text>
        {url ? <Image source={{ uri: url }} accessibilityIgnoresInvertColors style={StyleSheet.absoluteFill} /> : null}
      </View>
      <PresenceDot {...props} />
    </View>
  );
}

const styles = StyleSheet.create({
  face: { overflow: 'hidden' },
  initial: { fontWeight: '600', textTransform: 'uppercase' },
  presence: { position: 'absolute', end: -2, bottom: -2, padding: 2, borderRadius: 999 },
  dot: { borderRadius: 999, borderWidth: 2.5 },
});
