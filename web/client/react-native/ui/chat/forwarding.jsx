// Forwards a message to a chat that the user selects.
import { useState } from 'react';
import { fold } from '../../../matching.js';
import { useChats } from '../../../react/index.js';
import { truncate } from '../../../text.js';
import { textOf } from '../../../view/format.js';
import { restrictionOf } from '../../../view/posting.js';
import { subtitleOf, titleOf } from '../../../view/titles.js';
import { Icon } from '../base/icon.jsx';
import { List } from '../base/list.jsx';
import { SearchField } from '../base/search_field.jsx';
import { enqueue } from '../composer/sending.js';
import { useOptionalFeature, useParts, useTexts } from '../contexts.js';
import { ListRow, RowText } from '../lists/list_row.jsx';
import { useOverlay } from '../overlay/contexts.js';
import { useSubscreen } from '../people/subscreen.jsx';
import { useViewer } from '../viewer.js';

/**
 * @typedef {import('../../../index.js').Chat} Chat
 * @typedef {import('../../../index.js').Message} Message
 */

const PREVIEW_MAX = 200;

/** @param {{message: Message, onQueued: (title: string) => void}} props */
function Destinations({ message, onQueued }) {
  const t = useTexts();
  const { Empty } = useParts();
  const { attempt, confirm } = useOverlay();
  const viewer = useViewer();
  const { client } = viewer;
  const [query, setQuery] = useState('');
  const chats = useChats()
    .filter((chat) => chat.id && !restrictionOf(viewer, chat) && (!chat.encrypted || client.encryption.enabled))
    .filter((chat) => fold(titleOf(viewer, chat)).includes(fold(query.trim())));

  /** @param {Chat} to */
  async function forwardTo(to) {
    const title = titleOf(viewer, to);
    const whole = textOf(message);
    const text = whole.length > PREVIEW_MAX ? `${truncate(whole, PREVIEW_MAX)}…` : whole;
    const action = message.encrypted && !to.encrypted ? t.sendUnencrypted : t.forwardNow;
    if (!(await confirm({ title: t.forwardAsk(title), text, action }))) return;
    const { chat, seq, messageId } = message;
    const forward = { chat, seq, messageId };
    await enqueue(client, (clientMsgId) => client.send({ chat: to.id, forward, clientMsgId }));
    onQueued(title);
  }

  /** @param {{item: Chat}} row */
  function renderItem({ item: chat }) {
    const subtitle = subtitleOf(viewer, chat, undefined, chat.memberCount);
    return (
      <ListRow
        testID={`forward-${chat.peer || chat.id}`}
        chat={chat}
        title={titleOf(viewer, chat)}
        isUnread={false}
        spoken={[subtitle, chat.encrypted && t.encrypted]}
        signs={chat.encrypted && <Icon name="lock" size={16} />}
        onPress={() => attempt(() => forwardTo(chat))}
      >
        <RowText>{subtitle}</RowText>
      </ListRow>
    );
  }

  return (
    <>
      <SearchField label={t.search} value={query} onChangeText={setQuery} />
      {chats.length > 0 ? (
        <List data={chats} keyExtractor={({ id }) => id} renderItem={renderItem} estimatedItemSize={72} />
      ) : (
        <Empty screen="Chat" title={t.noChatFound} />
      )}
    </>
  );
}

/** Returns the function that asks for the destination, if the app has the feature `forward`. */
export function useForwarding() {
  const t = useTexts();
  const { notify } = useOverlay();
  const show = useSubscreen('Chat');
  if (!useOptionalFeature('forward')) return undefined;
  return (/** @type {Message} */ message) =>
    show(t.forwardTo, (dismiss) => (
      <Destinations message={message} onQueued={(title) => dismiss(() => notify(t.forwardedTo(title)))} />
    ));
}
