// Reporting and blocking, which several screens offer.
import { useMemo } from 'react';
import { REASON_MAX } from '../../view/actions.js';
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
        const question = { title: t.blockAsk(name), text: t.blockEffect, action: t.block, isDanger: true };
        if (await overlay.confirm(question)) await client.block(user);
      },
    }),
    [client, overlay, t],
  );
}
