// A screen that is built only from the kit's primitives and overlays.
import { ParleyUi } from '@parley/client/react-native/ui';
import { Pressable, View } from 'react-native';
import { UserAvatar } from '../../../web/client/react-native/ui/base/avatars.jsx';
import { Badge } from '../../../web/client/react-native/ui/base/badge.jsx';
import { Button } from '../../../web/client/react-native/ui/base/button.jsx';
import { Icon } from '../../../web/client/react-native/ui/base/icon.jsx';
import { Screen, ScreenHeader } from '../../../web/client/react-native/ui/base/screen.jsx';
import { SHAPES } from '../../../web/client/react-native/ui/base/shapes.js';
import { useParts } from '../../../web/client/react-native/ui/contexts.js';
import { useOverlay } from '../../../web/client/react-native/ui/overlay/contexts.js';

const WRAPPED = { flexDirection: 'row', flexWrap: 'wrap', alignItems: 'center', gap: 12, padding: 12 };

function Details({ onBack }) {
  const { Empty } = useParts();
  return (
    <Screen>
      <ScreenHeader screen="ChatInfo" title="Details" onBack={onBack} />
      <Empty screen="ChatInfo" title="Nothing here" text="Come back later." />
    </Screen>
  );
}

async function checkKey(key) {
  if (key !== 'right') throw new Error('That key is wrong.');
}

function Buttons({ onEvent }) {
  const overlay = useOverlay();
  const ask = async () =>
    onEvent(await overlay.confirm({ title: 'Delete it?', text: 'This is final.', action: 'Delete', isDanger: true }));
  const prompt = async () =>
    onEvent(await overlay.prompt({ title: 'Enter the key', label: 'Key', action: 'Unlock', check: checkKey }));
  const openMenu = () =>
    overlay.menu({
      title: 'Lunch',
      reactions: [...'👍😂😮🙏'].map((emoji, i) => ({ emoji, label: emoji, isOn: i === 1, run: () => onEvent(emoji) })),
      actions: [
        { id: 'fail', label: 'Fail', icon: 'alert', run: () => Promise.reject(new Error('It has failed.')) },
        false,
        { id: 'remove', label: 'Remove', icon: 'trash', isDanger: true, run: ask },
      ],
    });
  return (
    <View style={WRAPPED}>
      <Button label="Menu" isFilled onPress={openMenu} />
      <Button label="Prompt" onPress={prompt} />
      <Button label="Present" onPress={() => overlay.present((dismiss) => <Details onBack={() => dismiss()} />)} />
    </View>
  );
}

function Sampler({ onEvent }) {
  const { Status } = useParts();
  const avatar = <UserAvatar user="bob" name="Bob" size={40} state="online" />;
  return (
    <Screen>
      <ScreenHeader screen="Chat" title="Bob" subtitle="online" avatar={avatar} onBack={() => onEvent('back')} />
      <Status />
      <Buttons onEvent={onEvent} />
      <View style={WRAPPED}>
        {Object.keys(SHAPES).map((name) => (
          <Icon key={name} name={name} size={32} color="text" />
        ))}
        <Badge value="12" />
      </View>
    </Screen>
  );
}

export default function Foundation({ onEvent = () => {}, ...settings }) {
  return (
    <ParleyUi {...settings}>
      <Sampler onEvent={onEvent} />
    </ParleyUi>
  );
}

export const BadTarget = () => <Pressable onPress={() => {}} style={{ width: 48, height: 47 }} />;
