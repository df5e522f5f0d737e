// Any one screen of the kit. It reports each of the `callbacks` as `onEvent(name, params)`.
import { nativeEncryption } from '@parley/client/react-native/encryption';
import * as ui from '@parley/client/react-native/ui';
import { useState } from 'react';
import { Text } from 'react-native';
import { Screen } from '../../../web/client/react-native/ui/base/screen.jsx';
import { EncryptionNotice } from '../../../web/client/react-native/ui/encryption/encryption_notice.jsx';
import { useChatOf } from '../../../web/client/react-native/ui/viewer.js';
import { fakeLibrary } from './fake_library.js';

const LoudChatRow = (props) => <ui.ChatRow {...props} title={props.title.toUpperCase()} />;
const LoudMemberRow = (props) => <ui.MemberRow {...props} name={props.name.toUpperCase()} />;
const PlainEmpty = ({ screen }) => <Text>{`Empty ${screen}`}</Text>;

/** Calls the default row as a function, so that the renders which its hooks cause are recorded too. */
function RecordedChatRow(props) {
  bench.renderedRows?.add(props.title);
  return ui.ChatRow(props);
}

const PARTS = {
  replaced: { ChatRow: LoudChatRow, MemberRow: LoudMemberRow, Empty: PlainEmpty },
  recorded: { ChatRow: RecordedChatRow },
};

function ChatNotice({ chat }) {
  const known = useChatOf(chat);
  return <Screen>{known && <EncryptionNotice chat={known} />}</Screen>;
}

export default function OneScreen({ screen, params, callbacks = [], onEvent = () => {}, parts, ...settings }) {
  const Shown = { ...ui, ChatNotice }[screen];
  const handlers = Object.fromEntries(callbacks.map((name) => [name, (...args) => onEvent(name, ...args)]));
  return (
    <ui.ParleyUi {...settings} components={PARTS[parts]}>
      <Shown {...params} {...handlers} />
    </ui.ParleyUi>
  );
}

/** Logs in with a fake encryption library, which a test controls through `bench.library`. */
export function Encrypted({ login, keys, ...props }) {
  const [client] = useState(() => {
    bench.library = fakeLibrary(keys);
    const encryption = nativeEncryption({ module: bench.library.module, path: 'keys', storeKey: 'unused' });
    bench.logIn({ ...login, encryption });
    return bench.client;
  });
  return <OneScreen {...props} client={client} />;
}
