/* Joins consecutive pages of the chat list into one response (`pages` in `chats`), to save round trips. */
#ifndef EDGE_CHAT_PAGES_H
#define EDGE_CHAT_PAGES_H

#include "edge/session/ctx.h"

/* Takes over the request r for the first page. The session must have the feature "channels". */
void edge_chat_pages_join(edge_request *r, uint32_t limit, uint32_t pages);

#endif
