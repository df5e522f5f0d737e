// Replaces the text field while the user cannot post, and offers the ways out.
import { useState } from 'react';
import { StyleSheet, View } from 'react-native';
import { removalOf } from '../../../view/deleted_chats.js';
import { useSelectActions, withoutGaps } from '../actions.js';
import { Button } from '../base/button.jsx';
import { Label } from '../base/label.jsx';
import { common, GUTTER } from '../base/metrics.js';
import { useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { titleOf } from '../../../view/titles.js';
import { useViewer } from '../viewer.js';

/**
 * @typedef {object} Props
 * @property {import('../../../index.js').Chat} chat
 * @property {import('../../../view/types.js').Restriction} restriction
 */

const MAIN_ACTIONS = ['accept', 'unblock', 'start-again', 'join'];

/** @param {Props} props */
function useActions({ chat, restriction: can }) {
  const t = useTexts();
  const overlay = useOverlay();
  const viewer = useViewer();
  const selectActions = useSelectActions();
  const { client } = viewer;
  const { id, peer } = chat;
  const title = titleOf(viewer, chat);

  // Related requests are queued together, so that a kill while offline cannot separate them.
  // A declined group stays readable, so it moves to the archive.
  const decline = () => Promise.all([client.answer(id, false), chat.kind === 'group' && client.archiveChat(id)]);

  async function block() {
    const question = { title: t.blockAsk(title), text: t.blockEffectEverywhere, action: t.block, isDanger: true };
    if (await overlay.confirm(question)) await Promise.all([decline(), client.block(peer)]);
  }

  async function deleteChat() {
    const { text, run } = removalOf(client, chat);
    const question = { title: t.deleteChatAsk(title), text, action: t.deleteNow, isDanger: true };
    if (await overlay.confirm(question)) await run();
  }

  const join = () =>
    client.join({ chat: id }).catch((error) => {
      throw error.name === 'denied' ? new Error(t.cannotJoin) : error;
    });

  // These are also in the chat's menu. If the app removes them there, it does not want them here.
  const removable = withoutGaps([
    can.canBlock && { id: 'block', label: t.block, run: block, isDanger: true },
    can.canDeleteChat && { id: 'delete-chat', label: t.deleteChat, run: deleteChat, isDanger: true },
  ]);
  const selected = removable.length > 0 ? selectActions(removable, { menu: 'chat', chat }) : [];
  return withoutGaps([
    ...removable.filter((action) => selected.some((one) => one.id === action.id)),
    can.canDecline && { id: 'decline', label: t.decline, run: decline },
    can.canAccept && { id: 'accept', label: t.accept, run: () => client.answer(id, true) },
    can.canUnblock && { id: 'unblock', label: t.unblock, run: () => client.block(peer, false) },
    can.canStartAgain && { id: 'start-again', label: t.startAgain, run: () => client.createDirect(peer) },
    can.canJoin && { id: 'join', label: t.joinChannel, run: join },
  ]);
}

/** @param {Props} props */
export function RestrictionBar(props) {
  const overlay = useOverlay();
  const actions = useActions(props);
  const [isBusy, setIsBusy] = useState(false);

  /** @param {() => unknown} run */
  async function perform(run) {
    setIsBusy(true);
    await overlay.attempt(run);
    setIsBusy(false);
  }

  return (
    <View style={styles.bar}>
      <Label kind="small" color="muted" style={styles.words}>
        {props.restriction.words}
      </Label>
      {actions.length > 0 && (
        <View style={[common.row, styles.actions]}>
          {actions.map(({ id, label, isDanger, run }) => (
            <Button
              key={id}
              label={label}
              isDanger={isDanger}
              isFilled={MAIN_ACTIONS.includes(id)}
              disabled={isBusy}
              onPress={() => perform(run)}
            />
          ))}
        </View>
      )}
    </View>
  );
}

const styles = StyleSheet.create({
  bar: { gap: 8, paddingHorizontal: GUTTER, paddingVertical: 12 },
  words: { textAlign: 'center' },
  actions: { flexWrap: 'wrap', justifyContent: 'center', gap: 8 },
});
