// The audio mode is global, and Expo cannot read it. It is changed only while a voice message records or plays.
import { setAudioModeAsync } from 'expo-audio';
import { Platform } from 'react-native';

/** @typedef {Partial<import('expo-audio').AudioMode>} Mode */

/** @type {Mode} That of an app that has set none. Android would keep an omitted `interruptionMode`. */
const INITIAL = { playsInSilentMode: Platform.OS !== 'ios', interruptionMode: 'mixWithOthers' };

/** @type {Set<{isRecording: boolean}>} */
const users = new Set();
/** @type {Promise<unknown>} */
let changes = Promise.resolve();

/** iOS records only in a mode that allows it, and would mute a player while the phone is silent. @param {Mode} [appMode] @returns {Mode} */
function neededMode(appMode) {
  if (users.size === 0) return { ...INITIAL, ...appMode };
  const allowsRecording = [...users].some(({ isRecording }) => isRecording);
  return { allowsRecording, playsInSilentMode: true, interruptionMode: 'doNotMix' };
}

/**
 * Returns the hold of one recorder or player on the mode. After the last release, the app's mode applies again.
 * @param {boolean} isRecording @param {() => Mode | undefined} appModeOf
 */
export function modeHold(isRecording, appModeOf) {
  const user = { isRecording };
  function apply() {
    const change = changes.then(() => setAudioModeAsync(neededMode(appModeOf())));
    changes = change.catch(() => {});
    return change;
  }
  return {
    take() {
      users.add(user);
      return apply();
    },
    async release() {
      if (users.delete(user))
        await apply().catch((error) => console.warn(`parley: cannot set the audio mode: ${error}`));
    },
  };
}
