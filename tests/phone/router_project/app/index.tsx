import { ChatList, toRouteParams } from '@parley/client/react-native/ui';
import { router } from 'expo-router';

export default function ListRoute() {
  return <ChatList onOpenChat={(params) => router.push({ pathname: '/chat', params: toRouteParams(params) })} />;
}
