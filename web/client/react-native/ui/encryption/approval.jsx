import { useEffect } from 'react';
import { StyleSheet } from 'react-native';
import { useClient } from '../../../react/index.js';
import { Label } from '../base/label.jsx';
import { useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { useKeys } from './key_store.js';
import { KeyBanner } from './pieces.jsx';

// Emoji have no direction of their own, and both devices must show them in the same order.
const LEFT_TO_RIGHT = '\u200e';

/**
 * Offers the steps of approving a new device, which a user without a recovery key needs. It never opens a dialog by
 * itself, where a tap that was meant for the screen could accept.
 */
export function ApprovalNotice() {
  const t = useTexts();
  const client = useClient();
  const overlay = useOverlay();
  const { store, status, approval } = useKeys();
  useEffect(
    () =>
      client.on('approval', ({ state }) => {
        if (state === 'done' || state === 'cancelled') overlay.notify(t.approval[state]);
      }),
    [client, overlay, t],
  );
  const isOffered = approval?.state === 'compare' || (approval?.state === 'requested' && status.state === 'ready');
  if (!isOffered) return null;

  const answer = async () => {
    const symbols = approval.emoji?.map(({ symbol }) => symbol).join(' ');
    const isAccepted = await overlay.confirm({
      title: t.approval.title,
      text: t.approval[approval.state],
      content: symbols ? <Label style={styles.symbols}>{LEFT_TO_RIGHT + symbols}</Label> : undefined,
      action: symbols ? t.theyMatch : t.accept,
    });
    await client.encryption.answerApproval(approval.id, isAccepted);
    if (store.snapshot().approval === approval) store.update({ approval: undefined });
  };
  return <KeyBanner text={t.approval.title} action={t.open} run={answer} />;
}

const styles = StyleSheet.create({
  symbols: { fontSize: 28, lineHeight: 40, textAlign: 'center', writingDirection: 'ltr' },
});
