import { memo } from 'react';
import { StyleSheet, View } from 'react-native';
import { common } from '../base/metrics.js';
import { useTheme } from '../contexts.js';

/** @param {{levels: string, played: number}} props `levels` has a digit for each bar, and `played` counts bars. */
function Bars({ levels, played }) {
  const { strong, muted } = useTheme();
  return (
    <View aria-hidden style={[common.row, styles.bars]}>
      {[...levels].map((level, index) => (
        <View
          // biome-ignore lint/suspicious/noArrayIndexKey: a bar is its position
          key={index}
          style={[
            styles.bar,
            { height: 3 + 2 * Number(level) },
            index < played ? { backgroundColor: strong } : { backgroundColor: muted, opacity: 0.55 },
          ]}
        />
      ))}
    </View>
  );
}

export const Waveform = memo(Bars);

const styles = StyleSheet.create({
  bars: { flexGrow: 1, height: 24, gap: 1, justifyContent: 'space-between', pointerEvents: 'none' },
  bar: { flex: 1, maxWidth: 3, borderRadius: 2 },
});
