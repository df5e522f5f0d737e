/**
 * A setup file for Jest, without exports. See docs/clients/phone-screens.md.
 * @module @parley/client/react-native/jest
 */
export {};
