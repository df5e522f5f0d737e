import { services } from '@parley/client/react-native/expo';
import { createAudio } from '@parley/client/react-native/expo/audio';
import { video } from '@parley/client/react-native/expo/video';
import { ParleyUi } from '@parley/client/react-native/ui';
import { Stack } from 'expo-router';
import { client } from '../client';

const audio = createAudio();

export default function Layout() {
  return (
    <ParleyUi client={client} services={{ ...services, audio, video }}>
      <Stack screenOptions={{ headerShown: false }} />
    </ParleyUi>
  );
}
