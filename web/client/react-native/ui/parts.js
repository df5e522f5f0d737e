// The default parts. Each export is public, and is what `useParts()` returns unless the app replaces it.

// ---- all screens ----
export { Avatar } from './base/avatar.jsx';
export { Empty } from './base/empty.jsx';
export { Header } from './base/header.jsx';
export { KeyboardView } from './base/keyboard_view.jsx';
export { Status } from './base/status.jsx';
export { Menu } from './overlay/menu.jsx';

// ---- messages ----
export { Attachment } from './message/attachment.jsx';
export { Message } from './message/message.jsx';
export { MessageFooter } from './message/message_footer.jsx';
export { MessageText } from './message/message_text.jsx';

// ---- composer ----
export { Input } from './composer/input.jsx';
export { SendButton } from './composer/send_button.jsx';

// ---- lists of chats and people ----
export { ChatRow } from './lists/chat_row.jsx';
export { MemberRow } from './people/member_row.jsx';
