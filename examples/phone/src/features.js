// Everything that the screens offer only on request.
import { services as basics, takePhoto } from '@parley/client/react-native/expo';
import { createAudio } from '@parley/client/react-native/expo/audio';
import { video } from '@parley/client/react-native/expo/video';

export const services = {
  ...basics,
  takePhoto,
  audio: createAudio(),
  video,
  emoji: () => require('emoji-picker-element-data/en/iamcal/data.json'), // evaluated when the picker first opens
};

/** @type {import('@parley/client/react-native/ui').ParleyUiProps['features']} */
export const features = ['albums', 'clear-chat', 'directory', 'forward', 'moderation', 'pins', 'polls', 'swipe'];
