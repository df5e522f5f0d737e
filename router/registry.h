/* router/registry.h: the sessions of the users whose slots this router owns: which edge each one is at, what it was
 * sent and what it has acknowledged. After a loss the edges attach their sessions again, and the registry is complete.
 */
#ifndef ROUTER_REGISTRY_H
#define ROUTER_REGISTRY_H

#include "mesh/clock.h"
#include "mesh/conf/conf.h"
#include "mesh/wire.h"

typedef enum router_session_state {
    ROUTER_ATTACHING, /* the store has not answered yet, so `next` is not known: nothing is sent */
    ROUTER_SYNCING,   /* starts from a resync: nothing is sent before its chat list */
    ROUTER_LIVE       /* entry `next` is sent as soon as it exists and credit allows */
} router_session_state;

typedef struct router_user router_user;

typedef struct router_session {
    uint64_t id;
    router_user *user;
    struct router_session *sibling; /* next session of the same user */
    size_t index;                   /* in the registry's dense list */
    mesh_peer edge;
    router_session_state state;
    char device[MESH_ID_MAX + 1];
    uint64_t attach_corr; /* of the last attach; answers to earlier ones are ignored */
    uint64_t asked_after; /* the inbox_seq after which that attach wants to go on */
    mesh_ms opened_at;    /* when its socket was opened, by this node's clock */
    uint64_t attempt;     /* its hello's number by the device's own count, 0: none */
    uint64_t generation;
    uint64_t era;
    uint64_t next;     /* inbox_seq to be sent next */
    uint64_t acked;    /* cumulative, by the device */
    uint64_t head;     /* highest inbox_seq known to exist */
    uint64_t ack_sent; /* highest told to the store */
    uint64_t pulling;  /* corr of the page that was asked for last, 0: none; earlier pages are ignored */
    bool ack_flying;   /* the store has not answered the last ack */
    bool receipts;     /* of the last ack and attach: others may see what the user has got */
    bool active;       /* somebody looks at it, as far as its client says */
    bool looked;       /* the store is to be told so: the next ack does */
    bool verified;     /* a store has accepted its token; until then it affects neither presence nor other sessions */
    bool wants_state;
    Mesh__ActivityState activity;
    mesh_ms active_at;     /* AWAY: when it was last active; PRESENCE_LONG_AGO: it never was */
    bool hides_last_seen;  /* kept while syncing, as name is */
    uint64_t state_head;   /* of the user's state feed, as far as known */
    mesh_ms state_sure_at; /* no news from before were lost, or the edge was told to read them */
    char *name;            /* display name, kept while syncing; NULL otherwise */
} router_session;

struct router_user {
    char *qid;
    mesh_slot slot;
    router_session *sessions;
};

typedef struct router_registry router_registry;

router_registry *router_registry_new(const mesh_hash_key *key, size_t max); /* key borrowed; max: sessions */
void router_registry_destroy(router_registry **registry_p);

/* A new session in state ATTACHING. NULL when there are max already. The id must not be in use. Borrowed. */
router_session *router_registry_claim(router_registry *registry, uint64_t id, const char *user_qid, const char *device,
                                      mesh_peer edge);
void router_registry_release(router_registry *registry, router_session *session);
router_session *router_registry_find(const router_registry *registry, uint64_t id);       /* NULL: not there */
router_user *router_registry_user(const router_registry *registry, const char *user_qid); /* NULL: no session here */
size_t router_registry_count(const router_registry *registry);
router_session *router_registry_at(const router_registry *registry,
                                   size_t i); /* i < count, in any order; a release moves the last one into its place */

#endif
