import { useClient } from '@parley/client/react-native/hooks';
import { Menu, useTexts } from '@parley/client/react-native/ui';
import { useState } from 'react';
import { Button } from './form.jsx';
import { session } from './session.js';

/** Says what the logout deletes for good. @param {{onClose: () => void}} props */
function Confirmation({ onClose }) {
  const t = useTexts();
  const client = useClient();
  const unsent = client.pending.filter(({ type, sent }) => type === 'send' && !sent).length;
  const hasKeys = client.encryption.enabled && client.chats.some(({ encrypted }) => encrypted);
  const warning = [unsent > 0 && t.unsent(unsent), hasKeys && t.saveKeyNotice].filter(Boolean).join(' ');
  const actions = [
    { id: 'log-out', label: warning ? t.logOutAnyway : t.logOut, isDanger: true, run: () => session.logOut() },
    { id: 'cancel', label: t.cancel, run: onClose },
  ];
  return <Menu title={t.logOutDeviceAsk} text={warning} actions={actions} onClose={onClose} />;
}

export function LogoutButton() {
  const [isAsking, setIsAsking] = useState(false);
  return (
    <>
      <Button label={useTexts().logOut} isPlain onPress={() => setIsAsking(true)} />
      {isAsking && <Confirmation onClose={() => setIsAsking(false)} />}
    </>
  );
}
