// Defines <parley-chat> and <parley-chat-list>.
export { setTranslations } from '../../client/view/texts.js';
export { ParleyChat } from './chat.js';
export { ParleyChatList } from './chat_list.js';
