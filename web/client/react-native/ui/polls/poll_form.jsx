// The form that creates a poll. Its fields are in the composition, so that going back loses no text.
import { useRef } from 'react';
import { ScrollView, StyleSheet, View } from 'react-native';
import { formatDuration } from '../../../view/format.js';
import { CHOICES_MAX, composePoll, OPTIONS_MAX, OPTIONS_MIN, pollProblem } from '../../../view/polls.js';
import { slowModeText } from '../../../view/posting.js';
import { locale } from '../../../view/texts.js';
import { Button, IconButton } from '../base/button.jsx';
import { Chip } from '../base/chips.jsx';
import { Field } from '../base/field.jsx';
import { Label } from '../base/label.jsx';
import { common, GUTTER } from '../base/metrics.js';
import { submitPoll } from '../composer/commands.js';
import { useSlowSecondsLeft } from '../composer/slow_mode.js';
import { useStore } from '../composer/store.js';
import { useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { serverNow } from './shown.js';

/** @typedef {import('../composer/types.js').PollFields} PollFields */

const QUESTION_MAX = 300; // characters
const OPTION_MAX = 100;
const DAY_S = 86400;
const DURATIONS_S = [0, 3600, DAY_S, 3 * DAY_S, 7 * DAY_S];
const CHOICES = Array.from({ length: CHOICES_MAX }, (_, i) => i + 1);

/** @type {PollFields} */
const BLANK = { question: '', options: Array(OPTIONS_MIN).fill(''), choices: 1, seconds: 0 };

/** @param {{options: string[], onChange: (options: string[]) => void}} props */
function Options({ options, onChange }) {
  const t = useTexts();
  const hasAdded = useRef(false);
  function add() {
    hasAdded.current = true;
    onChange([...options, '']);
  }
  const labels = options.map((_, index) => t.pollOption(index + 1));
  return (
    <>
      {labels.map((label, index) => (
        <View key={label} style={common.row}>
          <Field
            label={label}
            autoFocus={hasAdded.current && index === options.length - 1}
            maxLength={OPTION_MAX}
            value={options[index]}
            onChangeText={(text) => onChange(options.map((old, i) => (i === index ? text : old)))}
            style={styles.option}
          />
          {options.length > OPTIONS_MIN && (
            <IconButton
              icon="close"
              label={t.leaveOut(label)}
              color="muted"
              onPress={() => onChange(options.filter((_, i) => i !== index))}
            />
          )}
        </View>
      ))}
      {options.length < OPTIONS_MAX && <Button label={t.poll.addOption} onPress={add} />}
    </>
  );
}

/**
 * @param {{title: string, values: number[], value: number, format: (value: number) => string,
 *   onChange: (value: number) => void}} props
 */
function Setting({ title, values, value, format, onChange }) {
  return (
    <View>
      <Label role="heading" kind="smallBold" color="muted">
        {title}
      </Label>
      <View style={styles.chips}>
        {values.map((one) => (
          <Chip
            key={one}
            text={format(one)}
            aria-label={`${title}: ${format(one)}`}
            isSelected={one === value}
            onPress={() => onChange(one)}
          />
        ))}
      </View>
    </View>
  );
}

/** @param {{editor: {current: import('../composer/commands.js').Context}, onSent: () => void}} props */
export function PollForm({ editor, onSent }) {
  const t = useTexts();
  const overlay = useOverlay();
  const { chat, composition, viewer } = editor.current;
  const { poll: fields = BLANK } = useStore(composition);
  const secondsLeft = useSlowSecondsLeft(chat);
  const isSending = useRef(false);
  const change = (/** @type {Partial<PollFields>} */ changes) => composition.set({ poll: { ...fields, ...changes } });

  async function send() {
    const problem = pollProblem(fields);
    if (problem) throw new Error(problem === 'duplicate' ? t.poll.repeated : t.poll.incomplete);
    if (secondsLeft > 0) throw new Error(slowModeText(chat, secondsLeft));
    const untilMs = fields.seconds ? Math.round(serverNow(viewer.client)) + fields.seconds * 1000 : undefined;
    // This modal covers the editor's overlay.
    if (await submitPoll({ ...editor.current, overlay }, composePoll({ ...fields, untilMs }))) onSent();
  }

  async function sendOnce() {
    if (isSending.current) return;
    isSending.current = true;
    await overlay.attempt(send);
    isSending.current = false;
  }

  return (
    <ScrollView keyboardShouldPersistTaps="handled" contentContainerStyle={styles.form}>
      <Field
        label={t.poll.question}
        maxLength={QUESTION_MAX}
        value={fields.question}
        onChangeText={(question) => change({ question })}
        style={styles.question}
      />
      <Options options={fields.options} onChange={(options) => change({ options })} />
      <Setting
        title={t.poll.choices}
        values={CHOICES}
        value={fields.choices}
        format={(count) => count.toLocaleString(locale)}
        onChange={(choices) => change({ choices })}
      />
      <Setting
        title={t.poll.duration}
        values={DURATIONS_S}
        value={fields.seconds}
        format={(seconds) => (seconds ? formatDuration(seconds) : t.poll.unlimited)}
        onChange={(seconds) => change({ seconds })}
      />
      <Label kind="small" color="muted">
        {chat.encrypted ? `${t.poll.notSecret} ${t.poll.serverSees}` : t.poll.notSecret}
      </Label>
      <Button isFilled label={t.send} onPress={sendOnce} />
    </ScrollView>
  );
}

const styles = StyleSheet.create({
  form: { gap: 8, padding: GUTTER },
  question: { marginBottom: 8, fontWeight: '600' },
  option: { flex: 1, minWidth: 0 },
  chips: { flexDirection: 'row', flexWrap: 'wrap', columnGap: 8 },
});
