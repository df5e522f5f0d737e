import { useState } from 'react';
import { StyleSheet, View } from 'react-native';
import { useFile } from '../../../react/index.js';
import { authorLabel, formatDay, formatTime } from '../../../view/format.js';
import { withThumbnails } from '../../../view/media/attachments.js';
import { Backdrop } from '../base/backdrop.jsx';
import { IconButton } from '../base/button.jsx';
import { Label } from '../base/label.jsx';
import { common, TARGET } from '../base/metrics.js';
import { Screen, ScreenHeader, useHasHeader } from '../base/screen.jsx';
import { useServices, useTexts } from '../contexts.js';
import { useRowViewer } from '../lists/row_viewer.js';
import { isPhoto, isVisual, openFile } from '../message/files.js';
import { useOverlay } from '../overlay/contexts.js';
import { problemOf } from '../overlay/problem.js';
import { usePhoneClient } from '../viewer.js';
import { Loading, Photo, Problem, Video } from './photo.jsx';
import { useMessage } from './use_message.js';

/**
 * @typedef {import('../../../index.js').Attachment} Attachment
 * @typedef {import('../../../index.js').Message} Message
 * @typedef {import('../index.js').PhotoViewerProps} PhotoViewerProps
 * @typedef {ReturnType<typeof withThumbnails>} Photos
 */

/** @param {Message | undefined} message @param {import('../index.js').OptionalServices} services */
function photosOf(message, services) {
  if (!message || message.deleted || message.hidden) return [];
  return withThumbnails(message.attachments ?? []).filter(({ file }) => isVisual(file, services));
}

/** @param {{index: number, count: number, onChange: (index: number) => void}} props */
function Pager({ index, count, onChange }) {
  const t = useTexts();
  return (
    <>
      <IconButton icon="back" label={t.previousFile} disabled={index === 0} onPress={() => onChange(index - 1)} />
      <Label kind="small" style={styles.position}>
        {t.position(index + 1, count)}
      </Label>
      <IconButton
        icon="forward"
        label={t.nextFile}
        disabled={index === count - 1}
        onPress={() => onChange(index + 1)}
      />
    </>
  );
}

/** @param {{source: {chat: string, seq: number, attachment: Attachment}, loaded?: string}} props */
function ShareButton({ source, loaded }) {
  const client = usePhoneClient();
  const t = useTexts();
  const services = useServices();
  const { attempt } = useOverlay();
  if (!services.open) return null;
  const share = () =>
    openFile(client, services, source, { name: source.attachment.name || t.picture, purpose: 'share', loaded });
  return <IconButton icon="share" label={t.sharePhoto} disabled={!loaded} onPress={() => attempt(share)} />;
}

/** @param {{chat: string, seq: number, photos: Photos, initial: number}} props */
function Gallery({ chat, seq, photos, initial }) {
  const [index, setIndex] = useState(initial);
  const { file, small } = photos[index] ?? photos[initial];
  const { video } = useServices();
  const source = { chat, seq, attachment: file };
  const full = useFile(source);
  const thumbnail = useFile(small && { chat, seq, attachment: small });
  const shown = { name: file.name, full, thumbnailUrl: thumbnail.url };
  return (
    <>
      {video && !isPhoto(file) ? (
        <Video key={file.ref} {...shown} Player={video.Player} />
      ) : (
        <Photo key={file.ref} {...shown} />
      )}
      <View style={[common.row, styles.toolbar]}>
        <View style={styles.side} />
        <View style={[common.row, styles.pager]}>
          {photos.length > 1 && <Pager index={index} count={photos.length} onChange={setIndex} />}
        </View>
        <View style={styles.side}>
          <ShareButton source={source} loaded={full.url} />
        </View>
      </View>
    </>
  );
}

/** @param {PhotoViewerProps} props */
function Content({ chat, seq, file, onBack, headerActions }) {
  const t = useTexts();
  const hasHeader = useHasHeader();
  const { message, isLoading, error, retry } = useMessage(chat, seq);
  const { names, me } = useRowViewer(message);
  const photos = photosOf(message, useServices());
  const initial = photos.findIndex((photo) => photo.file.ref === file);
  const sentMs = message?.tsMs;
  return (
    <>
      <ScreenHeader
        screen="PhotoViewer"
        title={message ? authorLabel(names, me, message) : t.picture}
        subtitle={sentMs ? `${formatDay(sentMs)} · ${formatTime(sentMs)}` : undefined}
        actions={headerActions}
        onBack={onBack}
      />
      {!hasHeader && onBack && (
        <IconButton icon="close" label={t.close} onPress={() => onBack()} style={styles.close} />
      )}
      <View style={common.fill}>
        {initial >= 0 && <Gallery chat={chat} seq={seq} photos={photos} initial={initial} />}
        {isLoading && <Loading />}
        {error !== undefined && <Problem text={problemOf(error)} onRetry={retry} />}
        {!isLoading && error === undefined && initial < 0 && <Problem text={t.messageGone} />}
      </View>
    </>
  );
}

/** @param {PhotoViewerProps} props */
export function PhotoViewer(props) {
  return (
    <Backdrop name="photo">
      <Screen name="PhotoViewer" onBack={props.onBack} headerActions={props.headerActions} style={props.style}>
        <Content key={`${props.chat} ${props.seq} ${props.file}`} {...props} />
      </Screen>
    </Backdrop>
  );
}

const styles = StyleSheet.create({
  close: { alignSelf: 'flex-start', margin: 4 },
  toolbar: { padding: 4 },
  side: { width: TARGET, minHeight: TARGET },
  pager: { flex: 1, justifyContent: 'center' },
  position: { flexShrink: 1, paddingHorizontal: 4, textAlign: 'center', fontVariant: ['tabular-nums'] },
});
