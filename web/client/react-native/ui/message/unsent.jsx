// The state of a message in the outbox.
import { useSyncExternalStore } from 'react';
import { StyleSheet, View } from 'react-native';
import { errorMessage, formatSize } from '../../../view/format.js';
import { IconButton } from '../base/button.jsx';
import { Label } from '../base/label.jsx';
import { common } from '../base/metrics.js';
import { useList } from '../chat/list_context.js';
import { useTexts, useTheme } from '../contexts.js';
import { isWithheld } from '../encryption/conversion.js';
import { useOverlay } from '../overlay/contexts.js';
import { observeParties } from '../signals.js';
import { usePhoneClient } from '../viewer.js';
import { Remedies } from './remedies.jsx';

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

/** @param {Props & {error: import('../../../index.js').ErrorData}} props */
function Rejection({ pending, error }) {
  const t = useTexts();
  const { rewrite, canRewrite, traits } = useList();
  const hasComposer = useSyncExternalStore(observeParties, canRewrite, canRewrite);
  const reason = isWithheld(error) && !traits.encrypted ? t.encryptionNotOn : errorMessage(error);
  const problem = `${t.notSent}: ${reason}`;
  const onRewrite = hasComposer && !pending.fields.forward && !pending.fields.poll ? () => rewrite(pending) : undefined;
  return (
    <>
      <Label kind="small" color="danger" style={styles.problem}>
        {problem}
      </Label>
      <Remedies pending={pending} onRewrite={onRewrite} />
    </>
  );
}

/**
 * Says why a message is delayed or was rejected, and what the user can do about a rejected one.
 * @param {Props} props
 */
export function Problem({ pending }) {
  useTexts(); // the shared formatters follow the language
  const { error, delay } = pending;
  if (error) return <Rejection pending={pending} error={error} />;
  if (!delay) return null;
  return (
    <Label kind="small" color="muted" style={styles.problem}>
      {errorMessage(delay)}
    </Label>
  );
}

const styles = StyleSheet.create({
  upload: { paddingStart: 8 },
  progress: { flexGrow: 1, flexShrink: 1, gap: 4 },
  track: { height: 4, borderRadius: 2 },
  problem: { paddingHorizontal: 8, paddingTop: 4 },
});
