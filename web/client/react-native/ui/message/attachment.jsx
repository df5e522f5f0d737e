// A photo, or any other file. Audio and video are files, which another app plays.
import { useState } from 'react';
import { Image, StyleSheet, useWindowDimensions, View } from 'react-native';
import { useFile } from '../../../react/index.js';
import { formatSize } from '../../../view/format.js';
import { displaySize, extensionOf, isImage, isOwn } from '../../../view/media/attachments.js';
import { voiceOf } from '../../../view/media/metadata.js';
import { Icon } from '../base/icon.jsx';
import { Label } from '../base/label.jsx';
import { common } from '../base/metrics.js';
import { Spinner } from '../base/spinner.jsx';
import { useList } from '../chat/list_context.js';
import { useServices, useTexts, useTheme } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { usePhoneClient } from '../viewer.js';
import { Inset } from './inset.jsx';

/**
 * @typedef {import('../../../index.js').Attachment} File
 * @typedef {import('../../../index.js').Message} Message
 * @typedef {import('../index.js').AttachmentProps} AttachmentProps
 * @typedef {import('../index.js').MessageFile} MessageFile
 */

/** The longest side of a photo in a bubble, and its largest share of the window's width. */
export const PHOTO_SIDE = 272;
const WINDOW_SHARE = 0.66;
/** A data URL lives in JavaScript's memory, so a larger image loads only in the viewer. */
const INLINE_BYTES_MAX = 300_000;

/**
 * A file in the app's own storage is not loaded, because its sender could track the reader.
 * @param {MessageFile} file
 */
const isLoadable = (file) => !('ref' in file) || isOwn(file.ref);

/** @param {MessageFile} file */
export const isPhoto = (file) => isLoadable(file) && isImage(/** @type {File} */ (file));

/** Returns the `ref` of a file that the server can deliver. @param {AttachmentProps} props */
const refOf = ({ message, file }) => (message.seq > 0 && 'ref' in file && isOwn(file.ref) ? file.ref : undefined);

/**
 * @param {Message} message
 * @param {MessageFile} file
 * @returns {import('../../../react/index.js').FileSource | undefined}
 */
function sourceOf({ chat, seq }, file) {
  if (!isPhoto(file) || (file.size ?? Infinity) > INLINE_BYTES_MAX) return undefined;
  if (!('ref' in file)) return file;
  return seq > 0 ? { chat, seq, attachment: file } : undefined;
}

/** @param {MessageFile} file */
function usePhotoSize(file) {
  const window = useWindowDimensions();
  const { width, height } = displaySize(/** @type {File} */ (file));
  const factor = Math.min(1, PHOTO_SIDE / width, (window.width * WINDOW_SHARE) / width);
  // The photo stretches to the bubble's width, which a caption may set.
  return { minWidth: Math.round(width * factor), height: Math.round(height * factor) };
}

/** @param {AttachmentProps} props */
function Photo(props) {
  const { message, file, thumbnail, onLongPress } = props;
  const t = useTexts();
  const { openPhoto } = useList();
  const size = usePhotoSize(file);
  const { url, loading } = useFile(sourceOf(message, thumbnail ?? file));
  const ref = refOf(props);
  // The image covers the icon, so a broken one needs no handling.
  return (
    <Inset
      aria-label={file.name ? `${t.picture}, ${file.name}` : t.picture}
      onPress={ref ? () => openPhoto({ chat: message.chat, seq: message.seq, file: ref }) : undefined}
      onLongPress={onLongPress}
      style={[common.center, size]}
    >
      {loading ? <Spinner aria-hidden /> : <Icon name="photo" size={28} />}
      {url ? <Image source={{ uri: url }} accessibilityIgnoresInvertColors style={StyleSheet.absoluteFill} /> : null}
    </Inset>
  );
}

/** Returns the function that downloads and opens a file, if that is possible. @param {AttachmentProps} props */
function useOpening(props) {
  const { message, file } = props;
  const client = usePhoneClient();
  const services = useServices();
  const { attempt } = useOverlay();
  const [isBusy, setIsBusy] = useState(false);
  const ref = refOf(props);
  if (!ref || !services.open) return { isBusy };

  const open = async () => {
    if (isBusy) return;
    setIsBusy(true);
    await attempt(async () => {
      const dataUrl = await client.fileDataUrl(message.chat, message.seq, ref);
      const contentType = file.contentType || 'application/octet-stream';
      await services.open?.({ name: file.name || 'file', contentType, dataUrl });
    });
    setIsBusy(false);
  };
  return { isBusy, open };
}

/** @param {AttachmentProps} props */
function Document(props) {
  const { message, file, onLongPress } = props;
  const t = useTexts();
  const { accent, accentText } = useTheme();
  const { isBusy, open } = useOpening(props);
  const name = voiceOf(message) ? t.voiceMessage : file.name || t.file;
  const extension = extensionOf(/** @type {File} */ (file)).toUpperCase();
  const details = [extension, file.size && formatSize(file.size)].filter(Boolean).join(' · ');
  return (
    <Inset
      aria-label={details ? `${name}, ${details}` : name}
      aria-busy={isBusy}
      onPress={open}
      onLongPress={onLongPress}
      style={[common.row, styles.document]}
    >
      <View style={[common.center, styles.symbol, { backgroundColor: accent }]}>
        {isBusy ? <Spinner color={accentText} /> : <Icon name="file" size={20} color="accentText" />}
      </View>
      <View style={styles.texts}>
        <Label kind="smallBold" numberOfLines={2}>
          {name}
        </Label>
        {details ? (
          <Label kind="caption" color="muted">
            {details}
          </Label>
        ) : null}
      </View>
    </Inset>
  );
}

/** @param {AttachmentProps} props */
export function Attachment(props) {
  return isPhoto(props.file) ? <Photo {...props} /> : <Document {...props} />;
}

const styles = StyleSheet.create({
  document: { gap: 10, padding: 8, paddingEnd: 14 },
  symbol: { width: 40, height: 40, borderRadius: 20 },
  texts: { flexShrink: 1 },
});
