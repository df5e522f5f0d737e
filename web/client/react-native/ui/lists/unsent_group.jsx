// The row of a group that waits in the outbox.
import { createsGroup, foundersOf, unsentGroups } from '../../../view/unsent.js';
import { titleOf } from '../../../view/titles.js';
import { Icon } from '../base/icon.jsx';
import { useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { useClientValue, usePhoneClient, useViewer } from '../viewer.js';
import { ListRow, RowText } from './list_row.jsx';

export function useUnsentGroups() {
  useClientValue('pending', ({ pending }) =>
    pending
      .filter(createsGroup)
      .map(({ id }) => id)
      .join(),
  );
  return unsentGroups(usePhoneClient());
}

/** @param {{chat: import('../../../index.js').Chat, creation: import('../../../index.js').Pending}} props */
export function UnsentGroup({ chat, creation }) {
  const t = useTexts();
  const viewer = useViewer();
  const { attempt, confirm, notify } = useOverlay();
  const title = titleOf(viewer, chat);
  const members = foundersOf(viewer, creation);

  async function offerDiscard() {
    if (!(await confirm({ title, text: t.beginsLater, action: t.discard, isDanger: true }))) return;
    if (!(await viewer.client.cancel(creation.id))) notify(t.mayBeSent);
  }

  return (
    <ListRow
      testID={`chat-${chat.id}`}
      chat={chat}
      title={title}
      timeMs={creation.atMs}
      isUnread={false}
      spoken={[members, t.marks.sending, chat.encrypted && t.encrypted]}
      mark={<Icon name="clock" size={16} color="muted" />}
      signs={chat.encrypted && <Icon name="lock" size={16} />}
      onPress={() => attempt(offerDiscard)}
    >
      <RowText>{members}</RowText>
    </ListRow>
  );
}
