/* Limits and basic types that all folders of the edge share. */
#ifndef EDGE_TYPES_H
#define EDGE_TYPES_H

#include <stdint.h>

/* Maximum size of one WebSocket message. It leaves room for 10 attachments and a text of MESH_TEXT_MAX code points. In
 * JSON, one code point takes up to 12 bytes (an escaped surrogate pair). */
#define EDGE_FRAME_MAX (1280u * 1024)
/* Maximum size of one WebSocket message before hello. It is small because the client is unauthenticated; a token has at
 * most 16 KiB. */
#define EDGE_HELLO_FRAME_MAX (20u * 1024)
/* The edge keeps the token from each WebSocket handshake until the client sends `hello`. This is the maximum total size
 * of those tokens. At the limit, further handshakes with a token are rejected. */
#define EDGE_HELLO_TOKENS_MAX ((size_t)64 * 1024 * 1024)
#define EDGE_FRAMES_PER_MESSAGE 256 /* maximum parley protocol frames (requests) in one WebSocket message */
/* Maximum bytes queued for one socket. Above this limit, the edge drops new inbox entries. It reads them from the store
 * again once half of the queue has been written. Responses to requests are still queued, up to EDGE_SENDQ_HARD_MAX. */
#define EDGE_SENDQ_MAX (1024u * 1024)
#define EDGE_HELLO_MS 10000   /* time for a new client to send hello */
#define EDGE_REQUESTS_MAX 128 /* maximum requests in flight per session; further ones get FAULT_BUSY */
/* Maximum inbox subscriptions (attaches) sent per event loop iteration. This spreads the load when the hash ring
 * changes and many sessions move to another router. */
#define EDGE_ATTACH_PER_TURN 256
#define EDGE_DRAIN_EACH_MS 250   /* longest interval between two `reconnect` events while draining */
#define EDGE_PAGE_MAX 200        /* maximum items in one page of a list */
#define EDGE_SEARCH_LIMIT_MAX 50 /* results per page of a search */
#define EDGE_CHATS_MAX 100       /* maximum chats in one page of `chats` */
#define EDGE_CHATS_PAGES_MAX 5   /* maximum pages of `chats` that are joined into one response */
#define EDGE_IMPORT_MAX 200      /* maximum messages in one `chat.import` request */
#define EDGE_SLOW_S_MAX 86400    /* longest interval of slow mode */
#define EDGE_REASON_MAX 500      /* maximum code points in the reason of a `report` request */
/* Maximum total size of the requests that wait for a token revocation check. Further requests get FAULT_BUSY. */
#define EDGE_REVOCATION_CHECK_HELD_MAX (64u * 1024 * 1024)

typedef enum edge_codec_kind { EDGE_JSON, EDGE_PROTOBUF } edge_codec_kind;
typedef uint64_t edge_session_id; /* random, so IDs are not reused after a restart */

typedef struct edge_core edge_core; /* defined in edge/session/core_state.h */

#endif
