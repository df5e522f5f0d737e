import { useChats, useClient } from '../../../react/index.js';
import { Backdrop } from '../base/backdrop.jsx';
import { useTexts } from '../contexts.js';
import { ApprovalNotice } from './approval.jsx';
import { IdentityNotices } from './identities.jsx';
import { KeyBanner } from './pieces.jsx';
import { RecoveryNotice } from './recovery.jsx';

/** @typedef {import('../internal.js').EncryptionNoticeProps} EncryptionNoticeProps */

/** @param {EncryptionNoticeProps} props */
function Notices({ chat }) {
  const t = useTexts();
  const { enabled } = useClient().encryption;
  if (!enabled) return chat ? null : <KeyBanner text={t.encryptionUnavailable} />; // in a chat, the composer says it
  return (
    <>
      <RecoveryNotice />
      {chat && chat.role !== 'none' && <IdentityNotices chat={chat} />}
    </>
  );
}

function ListNotices() {
  return useChats().some(({ encrypted }) => encrypted) ? <Notices /> : null;
}

/** @param {EncryptionNoticeProps} props */
export function EncryptionNotice({ chat }) {
  const { enabled } = useClient().encryption;
  return (
    <Backdrop name="surface">
      {enabled && <ApprovalNotice />}
      {chat ? chat.encrypted && <Notices chat={chat} /> : <ListNotices />}
    </Backdrop>
  );
}
