// Entry point of @parley/client/react-native/ui: ready-made screens for React Native. internal.d.ts has an overview.
import { routed } from './routes.jsx';
import * as screens from './screens.js';

export { useTexts, useTheme } from './contexts.js';
export * from './parts.js';
export { ParleyUi } from './provider.jsx';
export { toRouteParams } from './routes.jsx';
export * from './screens.js';

export const Chat = routed(screens.Chat);
export const ChatInfo = routed(screens.ChatInfo);
export const Composer = routed(screens.Composer);
export const MessageList = routed(screens.MessageList);
export const PhotoViewer = routed(screens.PhotoViewer);
export const Thread = routed(screens.Thread);
