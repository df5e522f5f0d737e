// Questions to the user. `Alert` cannot ask them: it has no text field on Android, and does nothing in a browser.
import { useState } from 'react';
import { StyleSheet, View } from 'react-native';
import { useAnnouncement } from '../base/announce.js';
import { Button } from '../base/button.jsx';
import { Field, VERBATIM } from '../base/field.jsx';
import { Label } from '../base/label.jsx';
import { common } from '../base/metrics.js';
import { useTexts } from '../contexts.js';
import { useDismissal } from './dismissal.js';
import { Popup } from './popup.jsx';
import { problemOf } from './problem.js';

/** @typedef {import('../internal.js').Dismiss} Dismiss */
/** @typedef {import('../internal.js').Prompt} Prompt */
/** @typedef {import('../internal.js').Question} Question */

/** @type {(dismiss: Dismiss, onCancel: () => void) => Dismiss} */
const cancelling = (dismiss, onCancel) => (then) =>
  dismiss(() => {
    onCancel();
    then?.();
  });

/**
 * @param {object} props
 * @param {Question} props.question
 * @param {boolean} [props.canAccept]
 * @param {() => void} props.onAccept
 * @param {Dismiss} props.onCancel
 * @param {import('react').ReactNode} [props.children]
 */
function Form({ question, canAccept = true, onAccept, onCancel, children }) {
  const { title, text, content, alternative, action, isDanger } = question;
  const t = useTexts();
  return (
    <View style={styles.form}>
      <Label role="heading" kind="heading">
        {title}
      </Label>
      {text ? <Label color="muted">{text}</Label> : null}
      {children}
      {content}
      {alternative && <Button label={alternative.label} onPress={() => onCancel(alternative.run)} />}
      <View style={[common.row, styles.buttons]}>
        <Button label={t.cancel} onPress={() => onCancel()} />
        <Button label={action} isFilled={!isDanger} isDanger={isDanger} disabled={!canAccept} onPress={onAccept} />
      </View>
    </View>
  );
}

/** @param {{question: Question, onClose: () => void, onAnswer: (isAccepted: boolean) => void}} props */
export function ConfirmDialog({ question, onClose, onAnswer }) {
  const dismissal = useDismissal(onClose, () => onAnswer(false));
  const accept = () => dismissal.dismiss(() => onAnswer(true));
  const cancel = cancelling(dismissal.dismiss, () => onAnswer(false));
  return (
    <Popup dismissal={dismissal} place="middle" label={question.title}>
      <Form question={question} onAccept={accept} onCancel={cancel} />
    </Popup>
  );
}

/** @param {{prompt: Prompt, onClose: () => void, onAnswer: (value: string | undefined) => void}} props */
export function PromptDialog({ prompt, onClose, onAnswer }) {
  const dismissal = useDismissal(onClose, () => onAnswer(undefined));
  const cancel = cancelling(dismissal.dismiss, () => onAnswer(undefined));
  const [text, setText] = useState(prompt.initial ?? '');
  const [isChecking, setIsChecking] = useState(false);
  const [problem, setProblem] = useState('');
  useAnnouncement(problem);
  const value = text.trim();
  const canAccept = value !== '' && !isChecking;

  async function accept() {
    if (!canAccept) return;
    setIsChecking(true);
    setProblem('');
    try {
      await prompt.check?.(value);
      dismissal.dismiss(() => onAnswer(value));
    } catch (error) {
      setProblem(problemOf(error));
      setIsChecking(false);
    }
  }

  // At the top, the field stays visible even if Android does not report the keyboard of a modal's window.
  return (
    <Popup dismissal={dismissal} place="top" label={prompt.title}>
      <Form question={prompt} canAccept={canAccept} onAccept={accept} onCancel={cancel}>
        <Field
          {...(prompt.isVerbatim && VERBATIM)}
          autoFocus
          selectTextOnFocus
          label={prompt.label}
          maxLength={prompt.maxLength}
          value={text}
          onChangeText={setText}
          onSubmitEditing={accept}
        />
        {problem ? (
          <Label role="alert" kind="small" color="danger">
            {problem}
          </Label>
        ) : null}
      </Form>
    </Popup>
  );
}

const styles = StyleSheet.create({
  form: { gap: 12, padding: 20, paddingBottom: 16 },
  buttons: { flexWrap: 'wrap', justifyContent: 'flex-end', gap: 8, marginTop: 4 },
});
