// A screen between an app's own bars. Its content shows the room that it has.
import { KeyboardView, ParleyUi } from '@parley/client/react-native/ui';
import { View } from 'react-native';
import { Screen } from '../../../web/client/react-native/ui/base/screen.jsx';

const FILL = { flex: 1 };

export default function Placed({ client, header = 0, tabs = 0, isShown = true, isNested = false }) {
  const content = <View testID="content" style={FILL} />;
  return (
    <ParleyUi client={client}>
      <View style={{ height: header }} />
      {isShown && <Screen>{isNested ? <KeyboardView>{content}</KeyboardView> : content}</Screen>}
      <View style={{ height: tabs }} />
    </ParleyUi>
  );
}
