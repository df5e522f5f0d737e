import { memo } from 'react';
import { StyleSheet, View } from 'react-native';
import { useTexts, useTheme } from '../contexts.js';
import { common, LARGE_SCALE } from './metrics.js';
import { GRID, MIRRORED, SHAPES, STROKE } from './shapes.js';

/** @typedef {import('../internal.js').IconName} IconName */
/** @typedef {import('../internal.js').Ink} Ink */

/** Layout rounds sizes to pixels, which would make strokes uneven. Shapes are therefore laid out larger, and scaled. */
const ZOOM = 2;

/**
 * A transform moves the shape from the icon's center, because a right-to-left app swaps `left` and `right`.
 * @param {import('./shapes.js').Shape} shape
 * @param {number} unit
 * @param {string} color
 * @returns {import('react-native').ViewStyle}
 */
const styleOf = ({ x, y, width, height, radius, angle = 0, isOutline }, unit, color) => ({
  position: 'absolute',
  width: width * ZOOM,
  height: height * ZOOM,
  borderRadius: radius * ZOOM,
  ...(isOutline ? { borderWidth: STROKE * ZOOM, borderColor: color } : { backgroundColor: color }),
  transform: [
    { translateX: (x - GRID / 2) * unit },
    { translateY: (y - GRID / 2) * unit },
    { rotate: `${angle}rad` },
    { scale: unit / ZOOM },
  ],
});

/**
 * An icon, which grows with the text up to a limit. Screen readers skip it unless it has a `label`.
 * @param {{name: IconName, size?: number, color?: Ink, label?: string}} props
 */
function Drawing({ name, size = GRID, color = 'muted', label }) {
  const theme = useTheme();
  const { direction } = useTexts();
  const side = Math.round(size * Math.min(Math.max(theme.scale, 1), LARGE_SCALE));
  const isMirrored = direction === 'rtl' && MIRRORED.includes(name);
  return (
    <View
      {...(label ? { accessible: true, role: 'img', 'aria-label': label } : { 'aria-hidden': true })}
      style={[common.center, styles.icon, { width: side, height: side }, isMirrored && styles.mirrored]}
    >
      {SHAPES[name].map((shape, index) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: the shapes have no state, and their order is fixed
        <View key={index} style={styleOf(shape, side / GRID, theme[color])} />
      ))}
    </View>
  );
}

export const Icon = memo(Drawing);

const styles = StyleSheet.create({
  icon: { pointerEvents: 'none' },
  mirrored: { transform: [{ scaleX: -1 }] },
});
