// The scenes of the bench's own tests. They use React Native and the hooks, and nothing of the kit.
import { LegendList } from '@legendapp/list/react-native';
import { ParleyProvider, useMessages } from '@parley/client/react';
import { memo, useState } from 'react';
import {
  Alert,
  Image,
  Modal,
  Pressable,
  ScrollView,
  Text,
  TextInput,
  useColorScheme,
  useWindowDimensions,
  View,
} from 'react-native';
import { SafeAreaProvider, SafeAreaView } from 'react-native-safe-area-context';

const FILL = { flex: 1 };

function Screen({ children }) {
  return (
    <SafeAreaProvider>
      <SafeAreaView style={FILL}>{children}</SafeAreaView>
    </SafeAreaProvider>
  );
}

function Button({ label, ...props }) {
  return (
    <Pressable role="button" aria-label={label} style={{ minWidth: 48, minHeight: 48 }} {...props}>
      <Text>{label}</Text>
    </Pressable>
  );
}

const Row = memo(function Row({ id, text }) {
  return (
    <View testID={`row-${id}`} style={{ padding: 8 }}>
      <Text style={{ fontSize: 16, lineHeight: 20 }}>{text}</Text>
    </View>
  );
});

const renderRow = ({ item }) => <Row id={item.id} text={item.text} />;
const keyOf = ({ id }) => String(id);

function Rows({ rows }) {
  return (
    <LegendList
      testID="list"
      data={rows}
      renderItem={renderRow}
      keyExtractor={keyOf}
      estimatedItemSize={50}
      recycleItems={false}
      alignItemsAtEnd
      initialScrollAtEnd
      maintainScrollAtEnd
      maintainVisibleContentPosition
    />
  );
}

function Composer({ onSend }) {
  const [text, setText] = useState('');
  const send = () => {
    onSend(text);
    setText('');
  };
  return (
    <View style={{ flexDirection: 'row', gap: 8, paddingStart: 10 }}>
      <TextInput aria-label="Message" multiline value={text} onChangeText={setText} style={FILL} />
      <Button label="Send" onPress={send} />
    </View>
  );
}

export function List({ rows, onSend }) {
  return (
    <Screen>
      <Rows rows={rows} />
      <Composer onSend={onSend} />
    </Screen>
  );
}

function Messages({ client, to }) {
  const { messages, pending } = useMessages({ to });
  const rows = [
    ...messages.map(({ seq, body }) => ({ id: seq, text: body })),
    ...pending.map(({ id, fields }) => ({ id, text: `${fields.body}…` })),
  ];
  return <List rows={rows} onSend={(body) => client.send({ to, body })} />;
}

export function Conversation({ client, to }) {
  return (
    <ParleyProvider client={client}>
      <Messages client={client} to={to} />
    </ParleyProvider>
  );
}

export function Widgets({ photo, onEvent }) {
  const [hasMenu, setHasMenu] = useState(false);
  const { fontScale } = useWindowDimensions();
  const ask = () => Alert.alert('Delete?', '', [{ text: 'No' }, { text: 'Yes', onPress: () => onEvent('deleted') }]);
  const measure = ({ currentTarget }) => currentTarget.measureInWindow((x, y) => onEvent(`at ${x}, ${y}`));
  return (
    <Screen>
      <Text testID="settings">{`${useColorScheme()} ${fontScale}`}</Text>
      <Button label="Options" onPress={() => onEvent('pressed')} onLongPress={() => setHasMenu(true)} />
      {photo && (
        <Image
          alt="Photo"
          source={{ uri: photo }}
          style={{ width: '50%', aspectRatio: 3 }}
          onLoad={({ nativeEvent: { source } }) => onEvent(`loaded ${source.width}x${source.height}`)}
          onError={() => onEvent('failed')}
        />
      )}
      <ScrollView testID="scroller">
        <View style={{ height: 2000 }} />
        <Button label="Measure" onPress={measure} />
      </ScrollView>
      <Modal visible={hasMenu} onRequestClose={() => setHasMenu(false)}>
        <Button label="Delete" onPress={ask} />
      </Modal>
    </Screen>
  );
}
