// The state of a message in the outbox.
import { useSyncExternalStore } from 'react';
import { StyleSheet, View } from 'react-native';
import { errorMessage, formatSize } from '../../../view/format.js';
import { Button, IconButton } from '../base/button.jsx';
import { Label } from '../base/label.jsx';
import { common } from '../base/metrics.js';
import { useList } from '../chat/list_context.js';
import { useTexts, useTheme } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { observeParties } from '../signals.js';
import { usePhoneClient } from '../viewer.js';

/** @typedef {{pending: import('../../../index.js').Pending}} Props */

/** The progress of a message's files. @param {Props} props */
export function Upload({ pending: { id, files = [] } }) {
  const t = useTexts();
  const client = usePhoneClient();
  const { attempt } = useOverlay();
  const { shade, strong } = useTheme();
  const size = files.reduce((sum, file) => sum + (file.size ?? 0), 0);
  const sent = files.reduce((sum, file) => sum + file.sentBytes, 0);
  const percent = Math.min(100, Math.round((100 * sent) / (size || 1)));
  return (
    <View style={[common.row, styles.upload]}>
      <View
        accessible
        role="progressbar"
        aria-label={t.filesOnWay}
        aria-valuemin={0}
        aria-valuemax={100}
        aria-valuenow={percent}
        style={styles.progress}
      >
        <View style={[styles.track, { backgroundColor: shade }]}>
          <View style={[styles.track, { width: `${percent}%`, backgroundColor: strong }]} />
        </View>
        <Label kind="caption" color="muted">
          {t.sentOf(formatSize(sent), formatSize(size))}
        </Label>
      </View>
      <IconButton icon="close" label={t.cancel} color="muted" onPress={() => attempt(() => client.cancel(id))} />
    </View>
  );
}

/** @param {Props} props */
function Remedies({ pending }) {
  const t = useTexts();
  const client = usePhoneClient();
  const { attempt } = useOverlay();
  const { rewrite, canRewrite } = useList();
  const hasComposer = useSyncExternalStore(observeParties, canRewrite, canRewrite);
  return (
    <View style={styles.remedies}>
      <Button label={t.retry} onPress={() => attempt(() => client.retry(pending.id))} style={styles.remedy} />
      {hasComposer && !pending.fields.forward && (
        <Button label={t.writeAgain} onPress={() => rewrite(pending)} style={styles.remedy} />
      )}
      <Button
        label={t.discard}
        isDanger
        onPress={() => attempt(() => client.cancel(pending.id))}
        style={styles.remedy}
      />
    </View>
  );
}

/**
 * Says why a message is delayed or was rejected, and what the user can do about a rejected one.
 * @param {Props} props
 */
export function Problem({ pending }) {
  const t = useTexts();
  const { error, delay } = pending;
  const problem = error ?? delay;
  if (!problem) return null;
  return (
    <>
      <Label kind="small" color={error ? 'danger' : 'muted'} style={styles.problem}>
        {error ? `${t.notSent}: ${errorMessage(problem)}` : errorMessage(problem)}
      </Label>
      {error && <Remedies pending={pending} />}
    </>
  );
}

const styles = StyleSheet.create({
  upload: { paddingStart: 8 },
  progress: { flexGrow: 1, flexShrink: 1, gap: 4 },
  track: { height: 4, borderRadius: 2 },
  problem: { paddingHorizontal: 8, paddingTop: 4 },
  remedies: { flexDirection: 'row', flexWrap: 'wrap', justifyContent: 'flex-end' },
  remedy: { paddingHorizontal: 8 },
});
