// Entry point of @parley/client/react-native/ui: ready-made screens for React Native. internal.d.ts has an overview.
export { useTexts, useTheme } from './contexts.js';
export * from './parts.js';
export { ParleyUi } from './provider.jsx';
export * from './screens.js';
