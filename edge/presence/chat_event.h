/* Custom events, and typing indicators that are sent over HTTP.
 *
 * The edge sends the request to the chat's store, which authorizes it. The chat's router then publishes it as a hint
 * (router/chat_event.h). Events give way to messages at each step: the edge rejects them as soon as the shard responds
 * slowly, and drops them for slow clients and beyond EDGE_EVENT_DELIVERIES. */
#ifndef EDGE_CHAT_EVENT_H
#define EDGE_CHAT_EVENT_H

#include "edge/session/ctx.h"

#define EDGE_EVENT_DATA_MAX 4096 /* bytes */
/* Events that one edge sends to clients per second. An event counts once more for each full EDGE_EVENT_BYTES. */
#define EDGE_EVENT_DELIVERIES 20000
#define EDGE_EVENT_BYTES 1024

/* Sends the events of a hint frame to the chats' viewers. */
void edge_chat_event_deliver(const mesh_turn *turn, edge_core *core, const Mesh__Hints *hints);

#endif
