// The screens. Each export is public. openers.jsx gets those that it shows in a modal from a context, because an import
// would be a cycle: a thread contains the list that opens it.
export {};

// ---- conversations ----
export { Chat } from './chat/chat.jsx';
export { MessageList } from './chat/message_list.jsx';
export { Thread } from './chat/thread.jsx';

// ---- composer ----
export { Composer } from './composer/composer.jsx';

// ---- lists, details and photos ----
