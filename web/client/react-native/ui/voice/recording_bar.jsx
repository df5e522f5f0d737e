import { useEffect, useState, useSyncExternalStore } from 'react';
import { Keyboard, StyleSheet, View } from 'react-native';
import { formatClock } from '../../../view/media/clock.js';
import { BARS } from '../../../view/media/metadata.js';
import { IconButton } from '../base/button.jsx';
import { Label } from '../base/label.jsx';
import { common } from '../base/metrics.js';
import { acceptsType, useFileLimits } from '../composer/limits.js';
import { useStore } from '../composer/store.js';
import { useFeature, useParts, useServices, useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { useSignals } from '../signals.js';
import { Recorder, VOICE_TYPE } from './recorder.js';
import { Waveform } from './waveform.jsx';

/**
 * Returns a composer's recorder. `start` is absent if the app or the server rules voice messages out.
 * @param {import('../composer/editor.jsx').EditorProps & {extras: import('./recorder.js').ExtrasStore, isEncrypted: boolean}} composer
 */
export function useRecorder({ chat, thread, extras, isEncrypted }) {
  const { audio } = useServices();
  const { notify } = useOverlay();
  const limits = useFileLimits(isEncrypted);
  const [recorder] = useState(() => new Recorder(notify));
  const readIsRecording = () => recorder.state.phase === 'recording';
  const isRecording = useSyncExternalStore(recorder.subscribe, readIsRecording, readIsRecording);
  useSignals({ chat: chat.id || { to: chat.peer }, thread }, { covered: () => recorder.finish('keep') });
  // biome-ignore lint/correctness/useExhaustiveDependencies: another tray means another chat, or an edit
  useEffect(() => () => void recorder.finish('keep'), [recorder, extras]);

  const isAllowed = useFeature('files') && limits.bytes > 0 && acceptsType(limits, VOICE_TYPE);
  if (!isAllowed || !audio?.record) return { recorder, isRecording };
  const start = () => {
    Keyboard.dismiss();
    recorder.start(audio, extras, limits.bytes);
  };
  return { recorder, isRecording, start };
}

/** Replaces the text field during a recording. @param {{recorder: Recorder, canSend: boolean, onSend: () => void}} props */
export function RecordingBar({ recorder, canSend, onSend }) {
  const t = useTexts();
  const { SendButton } = useParts();
  const { seconds, levels } = useStore(recorder);
  const recent = levels.slice(-BARS).map((level) => Math.round(9 * Math.sqrt(level)));

  async function send() {
    if (canSend && (await recorder.finish('keep'))) onSend();
  }

  return (
    <View style={[common.row, styles.bar]}>
      <IconButton icon="trash" label={t.discard} color="danger" onPress={() => recorder.finish('discard')} />
      <Label role="timer" style={styles.time}>
        {formatClock(seconds)}
      </Label>
      <Waveform levels={recent.join('').padStart(BARS, '0')} played={BARS} />
      <SendButton disabled={!canSend} isEditing={false} onPress={send} />
    </View>
  );
}

const styles = StyleSheet.create({
  bar: { gap: 8, paddingHorizontal: 4, paddingVertical: 6 },
  time: { fontVariant: ['tabular-nums'] },
});
