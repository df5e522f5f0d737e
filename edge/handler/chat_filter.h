/* Filtered chat lists, and the tags by which they can be filtered. */
#ifndef EDGE_CHAT_FILTER_H
#define EDGE_CHAT_FILTER_H

#include "edge/session/ctx.h"

bool edge_chat_filter_is_set(const Client__Chats *chats);
/* Handles a `chats` request that has a filter. `limit` is the page size. */
void edge_chat_filter_handle(const edge_ctx *ctx, const Client__Chats *chats, uint32_t limit);
/* Responds with all chats of a ChatList. */
void edge_chat_filter_reply(const edge_ctx *ctx, const Mesh__Msg *response);

#endif
