/* router/requests.h: requests to stores that have no answer yet: by correlation id, in the order in which they expire,
 * and in one of four lists that say what comes next. At most ROUTER_INFLIGHT_MAX requests, whose messages take at most
 * ROUTER_HELD_BYTES_MAX; the shards share both limits (router/quota.h).
 *
 * A new request's place in an order is searched from the end. Nearly all have the same time to live, so it is nearly
 * always the last place. */
#ifndef ROUTER_REQUESTS_H
#define ROUTER_REQUESTS_H

#include "mesh/buf.h"
#include "mesh/clock.h"
#include "mesh/conf/conf.h"

typedef enum router_request_kind {
    ROUTER_FORWARD,      /* an edge's request, answered as it comes */
    ROUTER_FORWARD_READ, /* the message that a client sends on: router/forward.h */
    ROUTER_ROOM,         /* may people have one more chat? See router/chat_quota.h */
    ROUTER_ATTACH,
    ROUTER_REVOKE,
    ROUTER_ACK,
    ROUTER_CHATS_ROWS, /* the three of a chat list: see router/chats.c */
    ROUTER_CHATS_LIST,
    ROUTER_CHATS_HEADS,
    ROUTER_APPEND,
    ROUTER_PULL,
    ROUTER_RELAY,  /* a store asks another shard */
    ROUTER_FOCUS,  /* is somebody a member? See router/focus_check.c */
    ROUTER_PERMIT, /* who may know what of a user? See router/watch_permits.c */
    ROUTER_LAST_SEEN
} router_request_kind;

typedef enum router_request_list {
    ROUTER_TRIED,  /* a store has it; without any answer of that store until `due`, another store is tried */
    ROUTER_PAUSED, /* to be sent at `due` */
    ROUTER_PARKED, /* to be sent when a store of its shard is up */
    ROUTER_UNSENT, /* never sent: it waits for other requests */
    ROUTER_REQUEST_LISTS
} router_request_list;

typedef struct router_request {
    uint64_t corr; /* ours */
    router_request_kind kind;
    uint32_t charged; /* the shard whose quota it uses: the first one it was for */
    uint32_t shard;
    bool bound; /* always to that shard; false: to the shard that has the slot when it is sent */
    mesh_slot slot;
    mesh_peer to;   /* the store asked last, MESH_NO_PEER: none yet */
    mesh_peer from; /* who gets the answer: an edge, the outbox's store, or MESH_NO_PEER */
    uint64_t from_corr;
    uint64_t trace;
    mesh_ms deadline;
    uint64_t session; /* attach, ack, pull, chats of a resync */
    bool has_more;    /* chats: of the first step */
    /* append: the packed Deliver; forward_read, room: the packed request; chats: the user's id, or the list; forward:
     * the chat from which members are removed, or the user who changes who may know them; freed with the request */
    uint8_t *held;
    size_t held_size;
    struct router_request *older, *newer;
    router_request_list list;
    mesh_ms due;
    struct router_request *prev, *next; /* in its list */
    size_t kept_size;
    uint8_t kept[]; /* what is sent: the packed message without corr, ttl_ms and term */
} router_request;

typedef struct router_requests router_requests;

/* Corrs start from boot, so that answers to requests from before a restart match none. conf: borrowed for its life. */
router_requests *router_requests_new(const mesh_conf *conf, uint64_t boot);
void router_requests_destroy(router_requests **requests_p);
/* A zeroed request with its corr, kind, shard and deadline set, in the table, PARKED; kept, of kept_size bytes, is to
 * be written. NULL when full. Borrowed. */
router_request *router_requests_add(router_requests *requests, router_request_kind kind, uint32_t shard,
                                    mesh_ms deadline, size_t kept_size);
/* Give it a new corr: an answer to the old one finds no request. */
void router_requests_rename(router_requests *requests, router_request *req);
router_request *router_requests_find(const router_requests *requests, uint64_t corr); /* NULL: not there */
void router_requests_remove(router_requests *requests, router_request *req);          /* frees it and what it held */
router_request *router_requests_oldest(const router_requests *requests);              /* the first to expire */
size_t router_requests_count(const router_requests *requests);

/* Move it from the list it is in to this one. */
void router_requests_move(router_requests *requests, router_request *req, router_request_list list, mesh_ms due);
router_request *router_requests_first(const router_requests *requests, router_request_list list); /* NULL: empty */

#endif
