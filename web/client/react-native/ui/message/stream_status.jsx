import { memo } from 'react';
import { StyleSheet, View } from 'react-native';
import { useClient } from '../../../react/index.js';
import { canStopStream } from '../../../view/actions.js';
import { Button } from '../base/button.jsx';
import { Label } from '../base/label.jsx';
import { common } from '../base/metrics.js';
import { useList } from '../chat/list_context.js';
import { useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';

/** @typedef {import('../../../index.js').Message} Message */

/** @param {{chat: string, seq: number, stream: 'open' | 'stopped' | 'interrupted', canStop: boolean}} props */
function StatusLine({ chat, seq, stream, canStop }) {
  const t = useTexts();
  const client = useClient();
  const { attempt } = useOverlay();
  return (
    <View style={[common.row, styles.status]}>
      <Label kind="small" color="muted" style={styles.text}>
        {t.stream[stream]}
      </Label>
      {canStop && <Button label={t.stopStream} onPress={() => attempt(() => client.stopStream(chat, seq))} />}
    </View>
  );
}

const Line = memo(StatusLine);

/** Says that a streamed message is growing or has ended early. @param {{message: Message}} props */
export function StreamStatus({ message }) {
  const me = useClient().user;
  const { traits } = useList();
  const { chat, seq, stream } = message;
  if (stream !== 'open' && stream !== 'stopped' && stream !== 'interrupted') return null;
  const canStop = canStopStream({ me }, /** @type {import('../../../index.js').Chat} */ (traits), message);
  return <Line {...{ chat, seq, stream, canStop }} />;
}

const styles = StyleSheet.create({
  status: { flexWrap: 'wrap', justifyContent: 'space-between' },
  text: { paddingHorizontal: 8, paddingBottom: 2, fontStyle: 'italic' },
});
