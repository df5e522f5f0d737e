import { memo } from 'react';
import { Image, ScrollView, StyleSheet, View } from 'react-native';
import { formatSize } from '../../../view/format.js';
import { formatClock } from '../../../view/media/clock.js';
import { IconButton } from '../base/button.jsx';
import { Icon } from '../base/icon.jsx';
import { Label } from '../base/label.jsx';
import { common, TARGET } from '../base/metrics.js';
import { Spinner } from '../base/spinner.jsx';
import { useTexts, useTheme } from '../contexts.js';
import { useStore } from './store.js';

/** @typedef {import('./types.js').ChosenFile} ChosenFile */

/** @param {{file: ChosenFile, onRemove: () => void}} props */
function Card({ file: { outgoing, size, voice, previewUri, mayHaveLocation }, onRemove }) {
  const t = useTexts();
  const { shade, scale } = useTheme();
  const name = voice ? t.voiceMessage : outgoing.name;
  return (
    <View style={[common.row, styles.card, { backgroundColor: shade }]}>
      {previewUri ? (
        <Image aria-hidden source={{ uri: previewUri }} resizeMethod="resize" style={styles.preview} />
      ) : (
        <View style={[common.center, styles.preview]}>
          <Icon name={voice ? 'microphone' : 'file'} />
        </View>
      )}
      <View style={[styles.description, { maxWidth: 140 * scale }]}>
        <Label kind="small" numberOfLines={1} ellipsizeMode="middle">
          {name}
        </Label>
        <Label kind="caption" color="muted">
          {voice ? formatClock(Math.max(1, voice.seconds)) : formatSize(size)}
        </Label>
        {mayHaveLocation && (
          <Label kind="caption" color="danger">
            {t.keepsLocation}
          </Label>
        )}
      </View>
      <IconButton icon="close" label={t.leaveOut(name)} color="muted" onPress={onRemove} />
    </View>
  );
}

/** The files of the next message. @param {{extras: import('./files.js').ExtrasStore}} props */
function FileTray({ extras }) {
  const t = useTexts();
  const { files, preparing } = useStore(extras);
  if (files.length === 0 && preparing === 0) return null;

  const remove = (/** @type {ChosenFile} */ file) =>
    extras.set({ files: extras.state.files.filter((other) => other !== file) });
  return (
    <ScrollView
      horizontal
      aria-label={t.filesToSend}
      keyboardShouldPersistTaps="always"
      style={styles.tray}
      contentContainerStyle={styles.cards}
    >
      {files.map((file) => (
        <Card key={file.id} file={file} onRemove={() => remove(file)} />
      ))}
      {preparing > 0 && <Spinner style={common.target} />}
    </ScrollView>
  );
}

export const Tray = memo(FileTray);

const styles = StyleSheet.create({
  tray: { flexGrow: 0 },
  cards: { gap: 8, paddingHorizontal: 8, paddingTop: 8 },
  card: { borderRadius: 12, paddingStart: 4, paddingVertical: 4 },
  preview: { width: TARGET, height: TARGET, borderRadius: 8 },
  description: { marginStart: 8 },
});
