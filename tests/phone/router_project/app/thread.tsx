import { Thread, type ThreadParams, type RouteParams } from '@parley/client/react-native/ui';
import { router, useLocalSearchParams } from 'expo-router';

export default function ThreadRoute() {
  return <Thread {...useLocalSearchParams<RouteParams<ThreadParams>>()} onBack={() => router.back()} />;
}
