// The rows between messages.
import { StyleSheet, View } from 'react-native';
import { formatDay } from '../../../view/format.js';
import { Button } from '../base/button.jsx';
import { Label } from '../base/label.jsx';
import { common, GUTTER, TARGET } from '../base/metrics.js';
import { Spinner } from '../base/spinner.jsx';
import { useClock } from '../clock.js';
import { useFeature, useRenderMessage, useTexts, useTheme } from '../contexts.js';
import { isContent, trustNoteOf } from '../message/content.js';
import { FollowButton } from './following.jsx';
import { useList } from './list_context.js';

/** @param {{ms: number}} props */
export function DayRow({ ms }) {
  useTexts(); // the shared formatters follow the language
  const { shade } = useTheme();
  const day = useClock(() => formatDay(ms));
  return (
    <View style={[styles.day, { backgroundColor: shade }]}>
      <Label role="heading" kind="captionBold" color="muted" style={styles.centered}>
        {day}
      </Label>
    </View>
  );
}

/** An event or a system message. @param {{message?: import('../../../index.js').Message, text: string}} props */
export function EventRow({ message, text }) {
  const t = useTexts();
  const { traits } = useList();
  const renderMessage = useRenderMessage();
  const custom = message?.kind === 'text' && !message.deleted ? renderMessage?.(message) : undefined;
  const trust = message && trustNoteOf(t, traits, message);
  return (
    <View style={styles.event}>
      {isContent(custom) && typeof custom === 'object' ? (
        custom
      ) : (
        <Label kind="small" color="muted" style={styles.centered}>
          {isContent(custom) ? custom : text}
        </Label>
      )}
      {trust ? (
        <Label kind="caption" color="danger">
          {trust}
        </Label>
      ) : null}
    </View>
  );
}

/** @param {import('./types.js').RunRowData} props */
export function RunRow({ from, message, text, onExpand }) {
  const t = useTexts();
  return (
    <View style={[common.row, styles.run, !onExpand && styles.event]}>
      <Label kind="small" color="muted" style={[styles.centered, styles.title]}>
        {text}
      </Label>
      {onExpand && <Button label={t.showBlocked} onPress={() => onExpand(from, message.seq)} style={styles.whole} />}
    </View>
  );
}

export function UnreadRow() {
  const t = useTexts();
  const { strong } = useTheme();
  const line = <View style={[styles.line, { backgroundColor: strong }]} />;
  return (
    <View style={[common.row, styles.divider]}>
      {line}
      <Label role="heading" kind="captionBold" color="strong" style={styles.title}>
        {t.newMessages}
      </Label>
      {line}
    </View>
  );
}

/** Separates a thread's root from its replies. Without headers, it has their button. @param {{count: number}} props */
export function RepliesRow({ count }) {
  const t = useTexts();
  const { muted } = useTheme();
  const { traits, thread } = useList();
  const hasHeader = useFeature('header');
  return (
    <View style={[common.row, styles.divider]}>
      <Label role="heading" kind="captionBold" color="muted" style={styles.title}>
        {t.replyCount(count)}
      </Label>
      <View style={[styles.line, { backgroundColor: muted }]} />
      {!hasHeader && traits.id && thread ? <FollowButton chat={traits.id} thread={thread} /> : null}
    </View>
  );
}

/**
 * Stands for the messages that are not loaded. The note sets its height in every state, so that no message moves.
 * @param {import('./types.js').EdgeRowData} props
 */
export function EdgeRow({ side, state, onLoad }) {
  const t = useTexts();
  const isOffline = state === 'offline';
  return (
    <View style={[common.center, styles.edge]}>
      <Label kind="small" color="muted" aria-hidden={!isOffline} style={[styles.centered, !isOffline && styles.hidden]}>
        {side === 'older' ? t.olderLater : t.newerLater}
      </Label>
      {!isOffline && (
        <View style={[StyleSheet.absoluteFill, common.center]}>
          {state === 'loading' ? (
            <Spinner />
          ) : (
            <Button label={state === 'paused' ? t.earlierMessages : t.retry} onPress={() => onLoad()} />
          )}
        </View>
      )}
    </View>
  );
}

const styles = StyleSheet.create({
  centered: { textAlign: 'center' },
  hidden: { opacity: 0 },
  day: {
    alignSelf: 'center',
    margin: 12,
    marginBottom: 4,
    paddingHorizontal: 12,
    paddingVertical: 4,
    borderRadius: 12,
  },
  event: { alignItems: 'center', paddingHorizontal: 2 * GUTTER, paddingVertical: 6 },
  run: { justifyContent: 'center', paddingHorizontal: GUTTER, paddingVertical: 4 },
  whole: { flexShrink: 0 },
  divider: { gap: 10, paddingHorizontal: GUTTER, paddingTop: 14, paddingBottom: 6 },
  title: { flexShrink: 1 },
  line: { flexGrow: 1, height: 1, opacity: 0.35 },
  edge: { minHeight: TARGET + GUTTER, paddingHorizontal: GUTTER, paddingVertical: 8 },
});
