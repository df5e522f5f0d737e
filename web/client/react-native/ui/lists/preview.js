// The second line of a chat's row.
import { useEffect, useState } from 'react';
import { useClient, useDraft } from '../../../react/index.js';
import { awaitsBlockList } from '../../../view/blocked.js';
import { previewOf } from '../../../view/chat_list.js';
import { findMessage } from '../../../view/find_message.js';
import { textOf } from '../../../view/format.js';
import { markOf } from '../../../view/marks.js';
import { shownDraft } from '../../../view/posting.js';
import { RepeatedLoad } from '../../../view/retry.js';
import { forwardedContent } from '../../../view/unsent.js';
import { useFeature, useTexts } from '../contexts.js';
import { useIsFromBlocked } from '../people/blocking.js';
import { useForwardSource } from '../photo/use_message.js';
import { useClientValue } from '../viewer.js';
import { useRowViewer } from './row_viewer.js';

/**
 * @typedef {import('../../../index.js').Chat} Chat
 * @typedef {import('../../../index.js').Client} Client
 * @typedef {import('../../../index.js').Message} Message
 * @typedef {import('../../../index.js').Pending} Pending
 * @typedef {import('../internal.js').AllTexts} AllTexts
 * @typedef {ReturnType<typeof previewOf> & {mark?: Exclude<import('../index.js').Mark, 'failed'>}} Preview
 */

const LOOK_BACK = 50; // messages

/** A row learns of unsent messages from `Chat.pendingMessage`, so that it need not follow the whole outbox. */
const withoutOutbox = (/** @type {Client} */ client) =>
  /** @type {Client} */ (
    /** @type {unknown} */ ({ pending: [], me: client.me, user: client.user, connection: client.connection })
  );

/** @param {Chat} chat @returns {import('../index.js').ChatTarget} */
export const targetOf = ({ id, peer }) => id || { to: peer };

/** Returns the chat's last message, or an earlier one if the user has used "Delete for me". @param {Chat} chat */
function useLastVisible({ id, last }) {
  const client = useClient();
  const before = last?.hidden ? last.seq : 0;
  const [found, setFound] = useState(/** @type {{before: number, message?: Message}} */ ({ before: 0 }));
  useEffect(() => {
    if (!before) return;
    const loading = new RepeatedLoad(client);
    const search = () =>
      loading.start(async (isCurrent) => {
        const page = await client.history(id, { before, limit: LOOK_BACK, messagesOnly: true });
        if (!isCurrent()) return;
        setFound({ before }); // the previous result may have been hidden since
        setFound({ before, message: findMessage(page, ({ hidden }) => !hidden) });
      });
    const removers = [
      () => loading.stop(),
      client.on('changed', ({ chat }) => void (chat === id && search())),
      client.on('connection', ({ live }) => void (live && search())),
    ];
    search();
    return () => {
      for (const remove of removers) remove();
    };
  }, [client, id, before]);
  if (!before) return last;
  return found.before === before ? found.message : undefined;
}

/** @param {AllTexts} t @param {Pending} pending @param {Message} [source] @returns {Preview} */
function pendingPreview(t, { fields, files, error, sent }, source) {
  const message = { ...fields, attachments: files?.map((file) => ({ ...file, ref: '' })) ?? fields.attachments };
  const text = textOf(fields.forward ? forwardedContent(fields.forward, source) : message);
  if (error) return { text, sender: t.You };
  return { text, sender: t.You, mark: sent ? 'sent' : 'sending' };
}

/** @param {Chat} chat @returns {Preview} */
export function usePreview(chat) {
  const t = useTexts();
  const hasReceipts = useFeature('receipts');
  const typed = useDraft(targetOf(chat)).text.trim();
  const last = useLastVisible(chat);
  const viewer = useRowViewer(last);
  const client = useClient();
  const draft = useClientValue('me', () => shownDraft({ ...viewer, client }, chat, typed)); // a block hides it
  useIsFromBlocked(last); // previewOf() reads the blocked users
  useClientValue('me', () => awaitsBlockList({ client }, last));
  const source = useForwardSource(chat.pendingMessage);
  if (chat.pendingMessage && !draft) return pendingPreview(t, chat.pendingMessage, source);

  const preview = previewOf({ ...viewer, client: withoutOutbox(client) }, chat, draft, last);
  if (chat.request || draft || last?.kind !== 'text' || last.deleted || last.sender !== viewer.me) return preview;
  return { ...preview, mark: hasReceipts ? markOf(chat, last) : 'sent' };
}
