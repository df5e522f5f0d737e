/* Remembers where the last page of the chat list that a session received has ended. A client that continues with
 * `before` alone then gets the right page, even if an import has renumbered the list (mesh/msg/page_token.h). */
#ifndef EDGE_CHAT_PAGE_H
#define EDGE_CHAT_PAGE_H

#include "edge/session/session.h"

/* Records a page that is sent to the client, and copies its token. Does nothing for a page without a token. */
void edge_chat_page_remember(edge_session *s, const Client__ChatList *page);
/* Returns the page token for a request, or "" if there is none. It is borrowed from the request or the session. */
char *edge_chat_page_token(const edge_session *s, const Client__Chats *request);

#endif
