// ---- conversations ----
export { Chat } from './chat/chat.jsx';
export { MessageList } from './chat/message_list.jsx';
export { Thread } from './chat/thread.jsx';

// ---- composer ----
export { Composer } from './composer/composer.jsx';

// ---- lists, details and photos ----
