/* Session registry: the sessions of the users whose slots this router owns, each with its edge and its delivery
 * progress. If the registry is lost, the edges rebuild it by attaching their sessions again. */
#ifndef ROUTER_REGISTRY_H
#define ROUTER_REGISTRY_H

#include "mesh/base/clock.h"
#include "mesh/base/table.h"
#include "mesh/conf/conf.h"
#include "mesh/wire/wire.h"
#include "router/state/unread.h"

typedef enum router_session_state {
    ROUTER_ATTACHING, /* waiting for the store to supply the inbox position; nothing is sent */
    ROUTER_SYNCING,   /* the session is resyncing; nothing is sent until its chat list is ready */
    ROUTER_LIVE       /* inbox entries are sent in order, while fewer than ROUTER_CREDIT are unacknowledged */
} router_session_state;

typedef struct router_user router_user;

typedef struct router_session {
    uint64_t id;
    router_user *user;
    struct router_session *sibling; /* next session of the same user */
    size_t index;                   /* position in the registry's dense array */
    mesh_peer edge;
    router_session_state state;
    char device[MESH_ID_MAX + 1];
    uint64_t attach_corr;  /* correlation ID of the latest attach; responses to earlier ones are ignored */
    uint64_t resume_after; /* inbox_seq after which the latest attach asked to resume */
    mesh_ms opened_at;     /* when its socket was opened, on this node's clock */
    uint64_t attempt;      /* the client's counter of its hello requests; 0 if it sent none */
    uint64_t generation;
    uint64_t era;
    uint64_t next;      /* next inbox_seq to send */
    uint64_t acked;     /* highest inbox_seq acknowledged by the device */
    uint64_t head;      /* highest inbox_seq known to exist */
    uint64_t ack_sent;  /* highest ack sent to the store */
    uint64_t seen_sent; /* highest ack sent to the store with `active` set */
    router_unread unread;
    uint64_t pull_corr; /* correlation ID of the pending inbox read; 0 if none */
    /* For the backlog metric: the value that `head` had when the periodic scan of sessions found unsent entries. 0 if
     * the session has no backlog. */
    uint64_t backlog_head;
    mesh_ms backlog_since; /* when the periodic scan set backlog_head */
    bool ack_in_flight;    /* an ack is in flight to the store */
    bool receipts;         /* the user shares delivery receipts, as of the last ack or attach */
    bool active;           /* the client reports that it is in active use */
    /* the session just became active; send the store an inbox ack to report that, even if no new entry was
     * acknowledged */
    bool became_active;
    /* A store has accepted the session's token. Until then, the session does not affect presence or replace other
     * sessions. */
    bool verified;
    bool wants_state;
    bool wants_backlog : 1;    /* Attach.backlog */
    bool guest : 1;            /* Msg.guest */
    bool guest_by_backend : 1; /* from the store's attach response, until the chat list is ready */
    bool in_backlog : 1;       /* ROUTER_BACKLOG_CREDIT applies */
    /* the user hides their last-seen time; saved from the store's attach response until the chat list is ready */
    bool hides_last_seen;
    Mesh__ActivityState activity;
    mesh_ms active_at; /* while away: time of last activity; PRESENCE_LONG_AGO if none */
    /* highest known position in the user's state feed, the log of changes to drafts, settings and similar state */
    uint64_t state_head;
    /* When the edge last had to catch up on the user's state feed, either on attach or at the router's request. That
     * also recovers any earlier update that never reached this router, so only a later loss requires another
     * catch-up. */
    mesh_ms state_synced_at;
    char *name; /* display name, saved while syncing; NULL otherwise */
} router_session;

struct router_user {
    char *qid;
    mesh_slot slot;
    router_session *sessions;
};

typedef struct router_registry router_registry;

/* Creates a registry for at most `max` sessions. key is borrowed. */
router_registry *router_registry_new(const mesh_hash_key *key, size_t max);
void router_registry_destroy(router_registry **registry_p);

/* Adds a session in state ROUTER_ATTACHING, owned by the registry. The ID must not be in use. Returns NULL if the
 * registry is full. */
router_session *router_registry_claim(router_registry *registry, uint64_t id, const char *user_qid, const char *device,
                                      mesh_peer edge);
void router_registry_release(router_registry *registry, router_session *session);
router_session *router_registry_find(const router_registry *registry, uint64_t id);       /* NULL if absent */
router_user *router_registry_user(const router_registry *registry, const char *user_qid); /* NULL if absent */
size_t router_registry_count(const router_registry *registry);
/* Returns session i, for i < router_registry_count(). The order is arbitrary: releasing a session moves the last
 * session into its position. */
router_session *router_registry_at(const router_registry *registry, size_t i);

/* Loads users, by their qualified IDs, and sessions into the CPU's cache. */
void router_registry_prefetch(const router_registry *registry, mesh_table_batch *users, mesh_table_batch *sessions);

#endif
