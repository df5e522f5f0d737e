// expo-file-system and expo-sharing do not work in a browser, so files have two implementations.
import { Platform } from 'react-native';
import * as browser from './browser.js';
import * as device from './device.js';

/** @type {typeof device} */
export const platform = Platform.OS === 'web' ? browser : device;
