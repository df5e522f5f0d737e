// Reporting, blocking and an admin's measures.
import { useMemo } from 'react';
import { directoryOf } from '../../react/directory.js';
import { REASON_MAX } from '../../view/actions.js';
import { banChoices } from '../../view/member_actions.js';
import { reactionRemovals } from '../../view/reactors.js';
import { useTexts } from './contexts.js';
import { useOverlay } from './overlay/contexts.js';
import { usePhoneClient } from './viewer.js';

/** Returns functions that ask the user first. They reject if the request fails, so use `attempt` outside a menu. */
export function useModeration() {
  const client = usePhoneClient();
  const overlay = useOverlay();
  const t = useTexts();
  return useMemo(
    () => ({
      /** @param {import('../../index.js').Message} message @param {string} [note] Says which message it is. */
      async report({ chat, seq, encrypted }, note) {
        const reason = await overlay.prompt({
          title: t.reportTo,
          text: [note, encrypted && t.reportReveals].filter(Boolean).join(' '),
          label: t.whatIsWrong,
          action: t.reportNow,
          maxLength: REASON_MAX,
        });
        if (reason === undefined) return;
        await client.report(chat, seq, reason);
        overlay.notify(t.reported);
      },

      /** @param {string} user @param {string} name */
      async block(user, name) {
        const question = { title: t.blockAsk(name), text: t.blockEffectEverywhere, action: t.block, isDanger: true };
        if (await overlay.confirm(question)) await client.block(user);
      },

      /** @param {import('../../index.js').Chat} chat @param {string} user @param {string} name @param {boolean} mute */
      restrict(chat, user, name, mute) {
        const actions = banChoices(chat, mute).map(({ options, ...item }) => ({
          ...item,
          id: 'restrict',
          run: () => client.ban(chat.id, user, options),
        }));
        overlay.menu({ title: mute ? t.muteFor(name) : t.banFor(name), actions });
      },

      /** @param {import('../../index.js').Message} message */
      async removeReaction(message) {
        const removals = await reactionRemovals(client, directoryOf(client).names, message);
        if (removals.length === 0) return overlay.notify(t.noReactors);
        const actions = removals.map((item) => ({ ...item, id: 'remove-reaction', isDanger: true }));
        overlay.menu({ title: t.removeReaction, actions });
      },
    }),
    [client, overlay, t],
  );
}
