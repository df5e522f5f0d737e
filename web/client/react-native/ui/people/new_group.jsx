import { truncate } from '../../../text.js';
import { sanitizeName } from '../../../view/names.js';
import { useTexts } from '../contexts.js';
import { useOverlay } from '../overlay/contexts.js';
import { useViewer } from '../viewer.js';
import { PeoplePicker } from './people_picker.jsx';

const TITLE_MAX = 128; // the server's limit, in characters

/**
 * Asks for the members, and then for the name.
 * @param {{isEncrypted: boolean, onCreated: (chat: string) => void}} props
 */
export function NewGroup({ isEncrypted, onCreated }) {
  const t = useTexts();
  const overlay = useOverlay();
  const { client, me, names } = useViewer();

  /** @param {string[]} users */
  async function create(users) {
    // The members will read the name, so it must not reveal what the user calls them.
    const initial = truncate([me, ...users].map(names.publicOf).join(', '), TITLE_MAX);
    const typed = await overlay.prompt({
      title: isEncrypted ? t.newEncryptedGroup : t.newGroup,
      label: t.groupName,
      action: t.begin,
      initial,
      maxLength: TITLE_MAX,
    });
    if (typed === undefined) return;
    if (!client.connection.live) overlay.notify(t.beginsLater);
    const options = isEncrypted ? { encrypted: true } : {};
    const created = await client.createGroup(sanitizeName(typed) || initial, users, options).catch((error) => {
      if (error.name !== 'cancelled') throw error; // the user has discarded it in the chat list
    });
    if (created) onCreated(created.chat);
  }

  return <PeoplePicker actionOf={() => t.nextStep} onSubmit={create} />;
}
