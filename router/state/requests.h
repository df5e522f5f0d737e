/* The table of pending requests to stores. Requests are indexed by correlation ID (corr), ordered by deadline, and kept
 * in one of four lists according to their retry state. The table holds at most ROUTER_INFLIGHT_MAX requests and
 * ROUTER_HELD_BYTES_MAX bytes of messages; the shards share both limits (router/state/shard_budget.h).
 *
 * Sorted insertion searches from the tail. Nearly all requests have the same TTL, so a new request almost always
 * belongs at the tail and the search stops at once. */
#ifndef ROUTER_REQUESTS_H
#define ROUTER_REQUESTS_H

#include "mesh/base/buf.h"
#include "mesh/base/clock.h"
#include "mesh/conf/conf.h"

typedef enum router_request_kind {
    ROUTER_FORWARD,      /* an edge's request; the response is passed through */
    ROUTER_FORWARD_READ, /* reads the original of a forwarded message (router/handler/forward.h) */
    ROUTER_CHAT_QUOTA,   /* checks a chat limit or daily quota (router/handler/chat_quota.h) */
    ROUTER_ATTACH,
    ROUTER_REVOKE,
    ROUTER_ACK,
    ROUTER_CHATS_ROWS, /* this and the next three kinds build a chat list (router/handler/chats.c) */
    ROUTER_CHATS_LIST,
    ROUTER_CHATS_HEADS,
    ROUTER_CHATS_AVATARS,
    ROUTER_APPEND,
    ROUTER_PULL,
    ROUTER_RELAY,  /* a request to a given shard */
    ROUTER_FOCUS,  /* membership check (router/presence/focus_check.c) */
    ROUTER_PERMIT, /* presence visibility query (router/presence/watch_permits.c) */
    ROUTER_LAST_SEEN
} router_request_kind;

typedef enum router_request_list {
    ROUTER_TRIED,  /* sent; if the store is unresponsive until `due`, another one is tried */
    ROUTER_PAUSED, /* to be sent at `due` */
    ROUTER_PARKED, /* to be sent when a store of its shard comes up */
    ROUTER_UNSENT, /* parent requests, which are never sent and only collect the responses to their subrequests */
    ROUTER_REQUEST_LISTS
} router_request_list;

typedef struct router_request {
    uint64_t corr; /* correlation ID of the latest try, assigned by this router */
    router_request_kind kind;
    /* The shard whose budget (router/state/shard_budget.h) this request counts against. It does not change when `shard`
     * does. */
    uint32_t charged;
    uint32_t shard;
    bool bound; /* if true, the request always goes to `shard`; if false, to the shard that currently owns `slot` */
    mesh_slot slot;
    mesh_peer to;   /* the store last tried; MESH_NO_PEER if not sent yet */
    mesh_peer from; /* the requester, which gets the response: an edge, a store, or MESH_NO_PEER */
    uint64_t from_corr;
    uint64_t trace;
    mesh_ms deadline;
    mesh_ms cold_until; /* when the wait for a cold block ends; 0 if the request has not waited */
    uint64_t session;   /* session served by an attach, ack, inbox read or resync; otherwise 0 */
    bool has_more;      /* for a chat list: the user has more chats than this page holds */
    uint64_t next_page; /* for a filtered chat list: the position of the next page */
    /* Context for the response handler, freed with the request. It depends on `kind`:
     * - APPEND: the packed Deliver.
     * - FORWARD_READ, CHAT_QUOTA: the packed original request.
     * - CHATS_ROWS, REVOKE, LAST_SEEN: the user's ID.
     * - CHATS_LIST: the partial list.
     * - FORWARD: the ID of the chat that loses members, or of the user whose presence visibility changes. */
    uint8_t *context;
    size_t context_size;
    struct router_request *older, *newer;
    router_request_list list;
    mesh_ms due;
    struct router_request *prev, *next; /* links in `list` */
    size_t packed_size;
    uint8_t packed[]; /* the serialized message; corr, ttl_ms and term are added for each try */
} router_request;

typedef struct router_requests router_requests;

/* Creates the table. Its first correlation ID is derived from `boot`, the random ID of this process run. A response to
 * a request from before a restart therefore matches no request. `conf` is borrowed for the table's lifetime. */
router_requests *router_requests_new(const mesh_conf *conf, uint64_t boot);
void router_requests_destroy(router_requests **requests_p);
/* Adds a request to the list of requests that wait for a store (ROUTER_PARKED). Sets its correlation ID, kind, shard
 * and deadline. The caller must write kept_size bytes to `packed`. The table owns the request. Returns NULL if the
 * table is full. */
router_request *router_requests_add(router_requests *requests, router_request_kind kind, uint32_t shard,
                                    mesh_ms deadline, size_t kept_size);
/* Gives the request a new correlation ID, so that a response to the old one is ignored. */
void router_requests_new_corr(router_requests *requests, router_request *req);
router_request *router_requests_find(const router_requests *requests, uint64_t corr); /* NULL if absent */
void router_requests_remove(router_requests *requests, router_request *req);          /* also frees req->context */
/* Returns the request with the earliest deadline. */
router_request *router_requests_oldest(const router_requests *requests);
size_t router_requests_count(const router_requests *requests);

/* Moves the request from its current list to `list`. */
void router_requests_move(router_requests *requests, router_request *req, router_request_list list, mesh_ms due);
router_request *router_requests_first(const router_requests *requests, router_request_list list); /* NULL if empty */

#endif
