import { PhotoViewer, type PhotoParams, type RouteParams } from '@parley/client/react-native/ui';
import { router, useLocalSearchParams } from 'expo-router';

export default function PhotoRoute() {
  return <PhotoViewer {...useLocalSearchParams<RouteParams<PhotoParams>>()} onBack={() => router.back()} />;
}
