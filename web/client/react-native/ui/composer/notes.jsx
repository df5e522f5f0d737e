import { memo } from 'react';
import { StyleSheet } from 'react-native';
import { formatDuration } from '../../../view/format.js';
import { slowModeText, slowSecondsOf } from '../../../view/posting.js';
import { Label } from '../base/label.jsx';
import { GUTTER } from '../base/metrics.js';
import { useTexts } from '../contexts.js';

/**
 * The rules that apply to the next message.
 * @param {{chat: import('../../../index.js').Chat, secondsLeft: number, isTooLong: boolean,
 *   conversion: ReturnType<typeof import('../encryption/conversion.js').conversionOf>}} props
 */
function RuleNotes({ chat, conversion, secondsLeft, isTooLong }) {
  const t = useTexts();
  const { disappearS = 0 } = chat.rules;
  return (
    <>
      {conversion === 'pending' && (
        <Label role="status" kind="caption" color="muted" style={styles.note}>
          {t.encryptionPending}
        </Label>
      )}
      {conversion === 'failed' && (
        <Label role="alert" kind="caption" color="danger" style={styles.note}>
          {t.encryptionNotOn}
        </Label>
      )}
      {disappearS > 0 && (
        <Label kind="caption" color="muted" style={styles.note}>
          {t.timerNote(formatDuration(disappearS))}
        </Label>
      )}
      {slowSecondsOf(chat) > 0 && (
        <Label role="timer" kind="caption" color="muted" style={styles.note}>
          {slowModeText(chat, secondsLeft)}
        </Label>
      )}
      {isTooLong && (
        <Label role="alert" kind="caption" color="danger" style={styles.note}>
          {t.problems.text_too_long}
        </Label>
      )}
    </>
  );
}

export const Notes = memo(RuleNotes);

const styles = StyleSheet.create({
  note: { paddingHorizontal: GUTTER, paddingTop: 6 },
});
