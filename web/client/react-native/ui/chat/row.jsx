// One row of the list. It renders only if one of its own props changes.
import { memo, useCallback, useMemo } from 'react';
import { useClient } from '../../../react/index.js';
import { forwardedContent } from '../../../view/unsent.js';
import { useOptionalFeature, useParts } from '../contexts.js';
import { useForwardSource } from '../photo/use_message.js';
import { DayRow, EdgeRow, EventRow, RepliesRow, RunRow, UnreadRow } from './dividers.jsx';
import { useList } from './list_context.js';
import { useStreamed } from './streams.js';
import { SwipeToReply } from './swipe.jsx';

/**
 * @typedef {import('../../../index.js').Message} Message
 * @typedef {import('../../../index.js').Pending} Pending
 */

/**
 * Gives an unsent message the shape of a stored one, so that the same parts draw both.
 * @param {Pending} pending
 * @param {string} sender
 * @param {Message} [replied]
 * @param {Message} [source] The message that it forwards.
 * @returns {Message}
 */
function messageOf({ id, atMs, fields }, sender, replied, source) {
  const { chat = '', contentType, attachments, mentions, mentionAll, metadata, threadOnly, replyTo, poll } = fields;
  const { body, forward } = fields;
  const quote = replyTo ? { ...replied, seq: replyTo } : undefined;
  const content = { body, contentType, attachments, mentions, mentionAll, metadata, threadOnly, quote, poll };
  const shown = forward ? forwardedContent(forward, source) : content;
  return { chat, seq: 0, messageId: '', clientMsgId: id, tsMs: atMs, kind: 'text', sender, ...shown };
}

/** @param {import('./types.js').MessageRowData} props */
function MessageRow({ message: listed, pending, replied, isNext, isHighlighted = false, mark }) {
  const { Message } = useParts();
  const stored = useStreamed(listed);
  const me = useClient().user;
  const { traits, openMenu } = useList();
  const source = useForwardSource(pending);
  const message = useMemo(
    () => stored ?? messageOf(/** @type {Pending} */ (pending), me, replied, source),
    [stored, pending, me, replied, source],
  );
  const onLongPress = useCallback(() => openMenu(message), [openMenu, message]);
  const row = (
    <Message
      {...{ message, pending, isNext, isHighlighted, mark }}
      isOwn={message.sender === me}
      isInGroup={traits.kind === 'group'}
      onLongPress={message.deleted ? undefined : onLongPress}
    />
  );
  return useOptionalFeature('swipe') ? <SwipeToReply message={message}>{row}</SwipeToReply> : row;
}

export const Row = memo(function Row(/** @type {import('./types.js').RowData} */ row) {
  switch (row.type) {
    case 'message':
      return <MessageRow {...row} />;
    case 'event':
      return <EventRow {...row} />;
    case 'run':
      return <RunRow {...row} />;
    case 'day':
      return <DayRow {...row} />;
    case 'new':
      return <UnreadRow />;
    case 'replies':
      return <RepliesRow {...row} />;
    case 'edge':
      return <EdgeRow {...row} />;
  }
});
