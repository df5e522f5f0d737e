import { useMemo } from 'react';
import { StyleSheet, View } from 'react-native';
import { useClient } from '../../../react/index.js';
import { hue } from '../../../view/avatars.js';
import { viaLabel, withAgent } from '../../../view/format.js';
import { withThumbnails } from '../../../view/media/attachments.js';
import { linkPreviewOf } from '../../../view/media/metadata.js';
import { aliasOf } from '../../../view/names.js';
import { Label } from '../base/label.jsx';
import { useList } from '../chat/list_context.js';
import { useParts, useRenderMessage, useServices, useTexts, useTheme } from '../contexts.js';
import { Poll } from '../polls/poll.jsx';
import { useIsPoll, withoutOptions } from '../polls/shown.js';
import { ButtonCard, TranslationSwitch, useTranslation } from './annotations.jsx';
import { PHOTO_SIDE } from './attachment.jsx';
import { Attachments } from './attachments.jsx';
import { isContent, isPlaceholder, trustNoteOf, useAuthor } from './content.js';
import { isVisual } from './files.js';
import { LinkCard } from './link_card.jsx';
import { Quote } from './quote.jsx';
import { useSpeech } from './speech.js';
import { StreamStatus } from './stream_status.jsx';
import { Upload } from './unsent.jsx';

/**
 * @typedef {import('../../../index.js').Attachment} File
 * @typedef {import('../../../index.js').Message} Message
 * @typedef {import('../index.js').MessageProps} MessageProps
 */

/** The padding around quotes, photos and files. Text has a further `TEXT_INSET`. */
const PADDING = 4;
const TEXT_INSET = 8;
/** The radius of the corner that points at the sender. */
const TAIL_RADIUS = 5;

/** @param {{message: Message}} props */
function Sender({ message }) {
  const { senders } = useTheme();
  return (
    <Label
      aria-hidden
      kind="smallBold"
      numberOfLines={1}
      style={[styles.note, { color: senders[hue(message.sender)] }]}
    >
      {useAuthor(message)}
    </Label>
  );
}

/** @param {{forwarded: NonNullable<Message['forwarded']>}} props */
function Origin({ forwarded }) {
  const t = useTexts();
  return (
    <Label kind="small" color="muted" style={[styles.note, styles.italic]}>
      {t.forwardedFrom(withAgent(useAuthor(forwarded), forwarded))}
    </Label>
  );
}

/** The lines above a message's content. @param {MessageProps} props */
function Preamble({ message, isOwn, isNext, isInGroup, onLongPress }) {
  const t = useTexts();
  const { traits, thread } = useList();
  const { forwarded, quote, via } = isPlaceholder(message) ? /** @type {Partial<Message>} */ ({}) : message;
  const trust = trustNoteOf(t, traits, message);
  return (
    <>
      {!isOwn && !isNext && (isInGroup || aliasOf(message) !== '') && <Sender message={message} />}
      {trust ? (
        <Label aria-hidden kind="captionBold" color="danger" style={styles.note}>
          {trust}
        </Label>
      ) : null}
      {via ? (
        <Label kind="small" color="muted" style={[styles.note, styles.italic]}>
          {viaLabel(message)}
        </Label>
      ) : null}
      {forwarded && <Origin forwarded={forwarded} />}
      {thread && message.thread && !message.threadOnly ? (
        <Label kind="caption" color="muted" style={styles.note}>
          {t.sentToChat}
        </Label>
      ) : null}
      {quote && quote.seq !== thread && <Quote chat={message.chat} quote={quote} onLongPress={onLongPress} />}
    </>
  );
}

/**
 * The text and the footer, which share a line if they fit. A poll's options come between them.
 * @param {MessageProps & {isPoll: boolean}} props
 */
function Body(props) {
  const { message, isOwn, mark, isPoll, onLongPress } = props;
  const { MessageText, MessageFooter } = useParts();
  const renderMessage = useRenderMessage();
  const custom = isPlaceholder(message) ? undefined : renderMessage?.(message);
  const { shown: whole, toggle } = useTranslation(message);
  const shown = useMemo(() => (isPoll ? withoutOptions(whole) : whole), [isPoll, whole]);
  const speech = useSpeech({ ...props, message: shown }, !isContent(custom));
  const footer = (
    <View style={styles.footer}>
      <MessageFooter message={message} isOwn={isOwn} mark={mark} />
    </View>
  );
  return (
    <>
      {isContent(custom) && (
        <View style={styles.note}>{typeof custom === 'object' ? custom : <Label>{custom}</Label>}</View>
      )}
      <View {...speech} style={styles.body}>
        {!isContent(custom) && (
          <View style={styles.text}>
            <MessageText message={shown} isOwn={isOwn} />
          </View>
        )}
        {!isPoll && footer}
      </View>
      {isPoll && <Poll message={whole} onLongPress={onLongPress} />}
      {isPoll && (
        <View aria-hidden style={styles.body}>
          {footer}
        </View>
      )}
      {toggle && !isContent(custom) && <TranslationSwitch isTranslated={whole !== message} onPress={toggle} />}
    </>
  );
}

/** @param {MessageProps} props */
function filesOf({ message, pending }) {
  if (isPlaceholder(message)) return [];
  // A pending file has an `id` instead of a `ref`, which the pairing does not read.
  const unsent = /** @type {File[]} */ (/** @type {unknown} */ (pending?.files ?? []));
  return withThumbnails([...(message.attachments ?? []), ...unsent]);
}

/** @param {MessageProps} props */
export function Bubble(props) {
  const { message, pending, isOwn, isNext, onLongPress } = props;
  const services = useServices();
  const { fill, radius, strong } = useTheme();
  const me = useClient().user;
  const isPoll = useIsPoll(message);
  const files = filesOf(props);
  const preview = isPlaceholder(message) ? undefined : linkPreviewOf(message);
  const isForMe = !isOwn && !message.deleted && (message.mentionAll || message.mentions?.includes(me));
  const tail = isNext ? radius : Math.min(radius, TAIL_RADIUS);
  return (
    <View style={[styles.limit, isPoll && styles.withPoll]}>
      <View
        style={[
          styles.bubble,
          { backgroundColor: fill, borderRadius: radius },
          isOwn ? { borderTopEndRadius: tail } : { borderTopStartRadius: tail },
          isForMe && { borderColor: strong, borderWidth: 1 },
          files.some(({ file }) => isVisual(file, services)) && styles.withPhoto,
        ]}
      >
        <Preamble {...props} />
        {files.length > 0 && <Attachments {...{ files, message, isOwn, onLongPress }} />}
        {preview && <LinkCard preview={preview} onLongPress={onLongPress} />}
        <Body {...props} isPoll={isPoll} />
        {message.patchedKeys && <ButtonCard message={message} />}
        {message.stream && !message.deleted ? <StreamStatus message={message} /> : null}
        {pending?.files && !pending.error && !pending.sent && <Upload pending={pending} />}
      </View>
    </View>
  );
}

const styles = StyleSheet.create({
  limit: { maxWidth: '100%' },
  bubble: { padding: PADDING, gap: 2 },
  withPoll: { width: '100%' },
  withPhoto: { maxWidth: PHOTO_SIDE + 2 * PADDING },
  note: { paddingHorizontal: TEXT_INSET, paddingTop: 2 },
  italic: { fontStyle: 'italic' },
  body: {
    flexDirection: 'row',
    flexWrap: 'wrap',
    alignItems: 'flex-end',
    columnGap: 8,
    paddingHorizontal: TEXT_INSET,
    paddingVertical: 3,
  },
  text: { flexGrow: 1, flexShrink: 1, maxWidth: '100%' },
  footer: { flexGrow: 1, alignItems: 'flex-end', maxWidth: '100%' },
});
