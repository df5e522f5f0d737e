// The strips above the text field that say which message the user is answering or changing.
import { memo } from 'react';
import { StyleSheet, View } from 'react-native';
import { useThreadRoot } from '../../../react/index.js';
import { textOf } from '../../../view/format.js';
import { useAnnouncement } from '../base/announce.js';
import { IconButton, Touchable } from '../base/button.jsx';
import { Icon } from '../base/icon.jsx';
import { Label } from '../base/label.jsx';
import { common, GUTTER } from '../base/metrics.js';
import { useTexts } from '../contexts.js';
import { useShown } from '../lists/row_viewer.js';
import { problemOf } from '../overlay/problem.js';

/**
 * @typedef {import('../internal.js').IconName} IconName
 * @typedef {{onShow: (seq: number) => void, onCancel: () => void}} Handlers
 */

/** @param {{icon: IconName, title: string, text: string, onPress?: () => void, onCancel: () => void}} props */
function Strip({ icon, title, text, onPress, onCancel }) {
  const t = useTexts();
  const content = (
    <>
      <Icon name={icon} size={20} color="strong" />
      <View style={common.fill}>
        <Label kind="smallBold" color="strong" numberOfLines={1}>
          {title}
        </Label>
        {text !== '' && (
          <Label kind="small" color="muted" numberOfLines={1}>
            {text}
          </Label>
        )}
      </View>
    </>
  );
  const style = [common.fill, common.row, styles.content];
  return (
    <View style={[common.row, styles.strip]}>
      {onPress ? (
        <Touchable aria-label={text ? `${title}: ${text}` : title} onPress={onPress} style={style}>
          {content}
        </Touchable>
      ) : (
        <View style={style}>{content}</View>
      )}
      <IconButton icon="close" label={t.cancel} color="muted" onPress={onCancel} />
    </View>
  );
}

/**
 * A draft has only the `seq` of its quote, so the message is loaded.
 * @param {Handlers & {chat: string, seq: number}} props
 */
function Reply({ chat, seq, onShow, onCancel }) {
  const t = useTexts();
  const shown = useShown(useThreadRoot(chat, seq));
  const title = shown ? t.replyTo(shown.author) : t.reply;
  useAnnouncement(shown ? title : '');
  return <Strip icon="reply" title={title} text={shown?.text ?? ''} onPress={() => onShow(seq)} onCancel={onCancel} />;
}

/** @param {Handlers & Pick<import('./types.js').Revision, 'message' | 'rejected'>} props */
function Change({ message, rejected, onShow, onCancel }) {
  const t = useTexts();
  const title = message ? t.editMessage : t.writeAgain;
  useAnnouncement(title);
  const note = rejected?.error ? problemOf(rejected.error) : t.draftReturns;
  const text = message ? textOf(message, true) : note;
  const show = message && (() => onShow(message.seq));
  return <Strip icon="edit" title={title} text={text} onPress={show} onCancel={onCancel} />;
}

export const ReplyStrip = memo(Reply);
export const RevisionStrip = memo(Change);

const styles = StyleSheet.create({
  strip: { paddingEnd: 4, paddingTop: 4 },
  content: { gap: 12, paddingStart: GUTTER },
});
