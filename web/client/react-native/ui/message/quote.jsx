import { StyleSheet, View } from 'react-native';
import { useThreadRoot } from '../../../react/index.js';
import { hue } from '../../../view/avatars.js';
import { textOf, withAgent } from '../../../view/format.js';
import { quotedMessage } from '../../../view/shown.js';
import { Label } from '../base/label.jsx';
import { useList } from '../chat/list_context.js';
import { useTexts, useTheme } from '../contexts.js';
import { useIsFromBlocked } from '../people/blocking.js';
import { useAuthor } from './content.js';
import { Inset } from './inset.jsx';

/** @typedef {{chat: string, quote: import('../../../index.js').Quote, onLongPress?: () => void}} Props */

/** Each text has one line, so the height is final before the quoted message has loaded. @param {Props} props */
function Excerpt({ chat, quote, onLongPress }) {
  const t = useTexts();
  const { senders } = useTheme();
  const { jump } = useList();
  const author = withAgent(useAuthor(quote), quote);
  const isBlocked = useIsFromBlocked({ ...quote, chat });
  const text = isBlocked ? t.blockedMessage : textOf(quote).replaceAll('\n', ' ') || '…';
  const color = senders[hue(quote.sender ?? '')];
  return (
    <Inset
      aria-label={`${author ? t.replyTo(author) : t.reply}: ${text}`}
      onPress={() => jump(quote.seq)}
      onLongPress={onLongPress}
      style={styles.quote}
    >
      <View style={[styles.bar, { backgroundColor: color }]} />
      <View style={styles.texts}>
        <Label kind="smallBold" numberOfLines={1} style={{ color }}>
          {author || t.reply}
        </Label>
        <Label kind="small" color="muted" numberOfLines={1}>
          {text}
        </Label>
      </View>
    </Inset>
  );
}

/** A quote lacks the attachments and the translations of its original. @param {Props} props */
function ExcerptOfOriginal(props) {
  const original = useThreadRoot(props.chat, props.quote.seq);
  return <Excerpt {...props} quote={{ seq: props.quote.seq, ...quotedMessage(props.quote, original) }} />;
}

/** The message that another one replies to. A tap goes there. @param {Props} props */
export function Quote(props) {
  const { body, deleted, undecryptable } = props.quote;
  const { isTranslated } = useList().traits;
  const isComplete = (body && !isTranslated) || deleted || undecryptable;
  return isComplete || !props.chat ? <Excerpt {...props} /> : <ExcerptOfOriginal {...props} />;
}

const styles = StyleSheet.create({
  quote: { flexDirection: 'row', borderRadius: 8, marginHorizontal: 4, marginTop: 3 },
  bar: { width: 3 },
  texts: { flexShrink: 1, justifyContent: 'center', paddingHorizontal: 8, paddingVertical: 4 },
});
