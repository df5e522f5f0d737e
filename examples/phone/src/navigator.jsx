// The screens never navigate. Their callbacks receive the next screen's props, which serve as the route's params.
import * as Parley from '@parley/client/react-native/ui';
import {
  createNavigationContainerRef,
  DarkTheme,
  DefaultTheme,
  NavigationContainer,
  useIsFocused,
} from '@react-navigation/native';
import { createNativeStackNavigator } from '@react-navigation/native-stack';
import { LogoutButton } from './logout.jsx';
import { usePush } from './push';

/**
 * @typedef {object} Routes
 * @property {undefined} ChatList
 * @property {Parley.ChatParams} Chat
 * @property {Parley.ThreadParams} Thread
 * @property {undefined} ThreadList
 * @property {undefined} NewChat
 * @property {Parley.ChatInfoParams} ChatInfo
 * @property {Parley.PhotoParams} PhotoViewer
 * @property {Parley.SearchParams} Search
 */
/**
 * @template {keyof Routes} Name
 * @typedef {import('@react-navigation/native-stack').NativeStackScreenProps<Routes, Name>} Props
 */

/** @param {Props<'ChatList'>} props */
function ChatList({ navigation }) {
  return (
    <Parley.ChatList
      headerActions={<LogoutButton />}
      onOpenChat={(params) => navigation.navigate('Chat', params)}
      onNewChat={() => navigation.navigate('NewChat')}
      onOpenSearch={(params) => navigation.navigate('Search', params)}
      onOpenThreads={() => navigation.navigate('ThreadList')}
    />
  );
}

/** @param {Props<'Chat'>} props */
function Chat({ navigation, route }) {
  return (
    <Parley.Chat
      {...route.params}
      isFocused={useIsFocused()}
      onBack={navigation.goBack}
      onOpenInfo={(params) => navigation.navigate('ChatInfo', params)}
      onOpenPhoto={(params) => navigation.navigate('PhotoViewer', params)}
      onOpenSearch={(params) => navigation.push('Search', params)}
      onOpenThread={(params) => navigation.navigate('Thread', params)}
      onOpenUser={({ user }) => navigation.push('Chat', { chat: { to: user } })}
    />
  );
}

/** @param {Props<'Thread'>} props */
function Thread({ navigation, route }) {
  return (
    <Parley.Thread
      {...route.params}
      isFocused={useIsFocused()}
      onBack={navigation.goBack}
      onOpenPhoto={(params) => navigation.navigate('PhotoViewer', params)}
      onOpenUser={({ user }) => navigation.navigate('Chat', { chat: { to: user } })}
    />
  );
}

/** @param {Props<'ThreadList'>} props */
function ThreadList({ navigation }) {
  return (
    <Parley.ThreadList onBack={navigation.goBack} onOpenThread={(params) => navigation.navigate('Thread', params)} />
  );
}

/** @param {Props<'NewChat'>} props */
function NewChat({ navigation }) {
  return <Parley.NewChat onBack={navigation.goBack} onOpenChat={(params) => navigation.replace('Chat', params)} />;
}

/** @param {Props<'ChatInfo'>} props */
function ChatInfo({ navigation, route }) {
  return (
    <Parley.ChatInfo
      {...route.params}
      onBack={navigation.goBack}
      onLeave={() => navigation.popToTop()}
      onOpenChat={(params) => navigation.navigate('Chat', params)}
    />
  );
}

/** @param {Props<'PhotoViewer'>} props */
function PhotoViewer({ navigation, route }) {
  return <Parley.PhotoViewer {...route.params} onBack={navigation.goBack} />;
}

/** @param {Props<'Search'>} props */
function Search({ navigation, route }) {
  return (
    <Parley.Search
      {...route.params}
      onBack={navigation.goBack}
      onOpenChat={(params) => navigation.push('Chat', params)}
      onOpenThread={(params) => navigation.push('Thread', params)}
    />
  );
}

const Stack = /** @type {typeof createNativeStackNavigator<Routes>} */ (createNativeStackNavigator)();
const container = /** @type {typeof createNavigationContainerRef<Routes>} */ (createNavigationContainerRef)();

/** @type {import('@parley/client/react-native').PushTarget | undefined} */
let waitingTarget;

function openWaitingTarget() {
  if (!waitingTarget || !container.isReady()) return;
  const { chat, thread } = waitingTarget;
  waitingTarget = undefined;
  const screen = thread ? { name: 'Thread', params: { chat, thread } } : { name: 'Chat', params: { chat } };
  container.resetRoot({ index: 1, routes: [{ name: 'ChatList' }, screen] });
}

/** At a cold start, it waits for the navigator. @param {import('@parley/client/react-native').PushTarget} target */
export function openFromNotification(target) {
  waitingTarget = target;
  openWaitingTarget();
}

export function Navigator() {
  usePush();
  const { scheme, surface } = Parley.useTheme();
  const { direction } = Parley.useTexts();
  return (
    <NavigationContainer
      ref={container}
      onReady={openWaitingTarget}
      theme={scheme === 'dark' ? DarkTheme : DefaultTheme}
      direction={direction}
      documentTitle={{ enabled: false }}
    >
      <Stack.Navigator screenOptions={{ headerShown: false, contentStyle: { backgroundColor: surface } }}>
        <Stack.Screen name="ChatList" component={ChatList} />
        <Stack.Screen name="Chat" component={Chat} />
        <Stack.Screen name="Thread" component={Thread} />
        <Stack.Screen name="ThreadList" component={ThreadList} />
        <Stack.Screen name="Search" component={Search} />
        <Stack.Screen name="NewChat" component={NewChat} />
        <Stack.Screen name="ChatInfo" component={ChatInfo} />
        <Stack.Screen name="PhotoViewer" component={PhotoViewer} options={{ animation: 'fade' }} />
      </Stack.Navigator>
    </NavigationContainer>
  );
}
