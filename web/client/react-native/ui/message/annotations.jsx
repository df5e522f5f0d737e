// What a backend has added to a message: its translation and its buttons.
import { useMemo, useState } from 'react';
import { StyleSheet, View } from 'react-native';
import { canClick, cardOf, clickReply } from '../../../view/annotations.js';
import { translationOf } from '../../../view/translations.js';
import { useAnnouncement } from '../base/announce.js';
import { Button, Touchable } from '../base/button.jsx';
import { Label } from '../base/label.jsx';
import { useList } from '../chat/list_context.js';
import { enqueue } from '../composer/sending.js';
import { useTexts, useTheme } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { useChatOf, useClientValue, useViewer } from '../viewer.js';
import { withBody } from './content.js';

/**
 * @typedef {import('../../../index.js').Message} Message
 * @typedef {import('../../../view/annotations.js').CardButton} CardButton
 */

/**
 * Returns the message as it is displayed. `toggle` is set if it has a translation.
 * @param {Message} message
 * @returns {{shown: Message, toggle?: () => void}}
 */
export function useTranslation(message) {
  useTexts(); // the translation follows the language
  const { originals } = useList();
  const [isOriginal, setIsOriginal] = useState(originals.has(message.seq));
  const body = translationOf(message)?.body;
  const shown = useMemo(() => (body && !isOriginal ? withBody(message, body) : message), [message, body, isOriginal]);
  const toggle = () => {
    if (isOriginal) originals.delete(message.seq);
    else originals.add(message.seq);
    setIsOriginal(!isOriginal);
  };
  return { shown, toggle: body ? toggle : undefined };
}

/** @param {{isTranslated: boolean, onPress: () => void}} props */
export function TranslationSwitch({ isTranslated, onPress }) {
  const t = useTexts();
  const note = isTranslated ? `${t.translated} · ` : '';
  const action = isTranslated ? t.showOriginal : t.showTranslation;
  return (
    <Touchable aria-label={note + action} onPress={onPress} style={styles.translation}>
      <Label kind="caption" color="muted">
        {note}
        <Label kind="captionBold" color="strong">
          {action}
        </Label>
      </Label>
    </Touchable>
  );
}

/** @param {{message: Message, buttons: CardButton[]}} props */
function Buttons({ message, buttons }) {
  const viewer = useViewer();
  const { client } = viewer;
  const chat = useChatOf(message.chat);
  const outbox = useClientValue('pending', ({ pending }) => pending);
  const { clicks } = useList();
  const { attempt } = useOverlay();
  const { strong } = useTheme();
  const [isQueuing, setIsQueuing] = useState(false);

  /** @param {CardButton} button */
  async function click(button) {
    setIsQueuing(true);
    const send = (/** @type {string} */ clientMsgId) => client.send({ ...clickReply(message, button), clientMsgId });
    await enqueue(client, send).finally(() => setIsQueuing(false));
  }

  return (
    <View style={styles.buttons}>
      {buttons.map((button) => (
        <Button
          key={button.id}
          label={button.label}
          disabled={isQueuing || !chat || !canClick(viewer, chat, message, outbox, clicks)}
          onPress={() => attempt(() => click(button))}
          style={[styles.button, { borderColor: strong }]}
        />
      ))}
    </View>
  );
}

/** A message's buttons, or their outcome. @param {{message: Message}} props */
export function ButtonCard({ message }) {
  const card = cardOf(message);
  // A live region would also speak each old card that scrolls into view.
  const [firstOutcome] = useState(card?.outcome);
  useAnnouncement(card?.outcome && card.outcome !== firstOutcome ? card.outcome : '');
  if (!card) return null;
  return (
    <View>
      {card.outcome ? (
        <Label kind="smallBold" style={styles.outcome}>
          {card.outcome}
        </Label>
      ) : (
        <Buttons message={message} buttons={card.buttons} />
      )}
    </View>
  );
}

const styles = StyleSheet.create({
  translation: { justifyContent: 'center', paddingHorizontal: 8, borderRadius: 10 },
  buttons: { flexDirection: 'row', flexWrap: 'wrap', gap: 6, padding: 4 },
  button: { flexGrow: 1, borderWidth: 1 },
  outcome: { paddingHorizontal: 8, paddingBottom: 4 },
});
