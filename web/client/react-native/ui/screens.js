// The screens. Each export is public. openers.jsx gets those that it shows in a modal from a context, because an import
// would be a cycle: a thread contains the list that opens it.

// ---- conversations ----
export { Chat } from './chat/chat.jsx';
export { MessageList } from './chat/message_list.jsx';
export { Thread } from './chat/thread.jsx';

// ---- composer ----
export { Composer } from './composer/composer.jsx';

// ---- lists, details and photos ----
export { ChatList } from './lists/chat_list.jsx';
export { Search } from './lists/search.jsx';
export { ThreadList } from './lists/thread_list.jsx';
export { ChatInfo } from './people/chat_info.jsx';
export { NewChat } from './people/new_chat.jsx';
export { PhotoViewer } from './photo/photo_viewer.jsx';
