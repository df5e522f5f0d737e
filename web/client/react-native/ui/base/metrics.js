// Sizes and styles that all screens share.
import { StyleSheet } from 'react-native';

/** The minimum width and height of a touch target, in dp. */
export const TARGET = 48;
/** The margin between a screen's edge and its content. */
export const GUTTER = 16;
/** From this `scale` of the theme on, layouts wrap or omit decoration to leave room for the text. */
export const LARGE_SCALE = 1.4;

export const common = StyleSheet.create({
  fill: { flex: 1 },
  row: { flexDirection: 'row', alignItems: 'center' },
  center: { alignItems: 'center', justifyContent: 'center' },
  target: { minWidth: TARGET, minHeight: TARGET },
});
