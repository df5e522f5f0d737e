/* edge/session/core_state.h: the state of one edge core, which its files share. Private to edge/.
 *
 * Up:   core.c reads a client's frame -> dispatch.c -> hello.c, handle_message.c, handle_chat.c (checks, qualified ids)
 *       -> pending.c remembers the request and sends it to a router.
 * Down: core_mesh.c sorts the routers' messages -> response.c (to one request), delivery.c (pushed), attach.c
 * (attached)
 *       -> client_event.c makes client events of them -> session.c queues them.
 * Time: timer_wheel.c finds the sessions whose time has come -> session_timeout.c. */
#ifndef EDGE_CORE_STATE_H
#define EDGE_CORE_STATE_H

#include "edge/auth/api_keys.h"
#include "edge/auth/jwt.h"
#include "edge/codec/codec.h"
#include "edge/session/hint_source.h"
#include "edge/session/http_types.h"
#include "edge/session/session.h"
#include "edge/session/timer_wheel.h"
#include "mesh/msg/ring.h"
#include "mesh/rand.h"
#include "mesh/stats.h"
#include "mesh/table.h"

TAILQ_HEAD(edge_account_list, edge_rate_user);

struct edge_core {
    const mesh_conf *conf;
    const mesh_conf *limits; /* as in edge_core_set_limits */
    mesh_peer self;
    const mesh_table *zones;        /* as in edge_core_conf */
    const struct edge_media *media; /* NULL: no files are kept */
    mesh_time calendar;             /* of the files; wall 0: it is the edge's clock */
    mesh_buf named;                 /* of edge_media_named: files that messages name */
    mesh_buf files_told;            /* of edge_media_told */
    edge_jwt_keys *keys;
    edge_jwt_rules token_rules;
    edge_api_keys api_keys; /* of the app's backend */
    int64_t rate, burst;
    mesh_ms heartbeat_ms, ttl_ms, drain_ms;
    size_t max_sessions;
    bool receipts; /* edge.receipts */

    mesh_rand rand;
    mesh_ring *ring;
    mesh_stats *stats;
    mesh_arena *arena; /* for what is decoded or built within one call */
    edge_codec_push push[EDGE_FORMS];
    bool *up; /* the link to each peer */

    mesh_table *sessions; /* by id; owns nothing: `all` does */
    struct edge_session_list all, ready, attach_queue, ack_queue;
    struct edge_session_list web_ready; /* as ready, of those whose socket is HTTP requests */
    mesh_table *callers;                /* the same by the number of the request that waits */
    struct edge_session_list resting;   /* edge/presence/activity.h; the one that was told first is the first */
    edge_timer_wheel wheel;
    mesh_table *requests;               /* by corr */
    mesh_table *accounts;               /* by user: edge/limit/rate_user.c */
    struct edge_account_list idle;      /* accounts without a session */
    struct edge_request_list waiting;   /* of clients, oldest first, which is also by deadline */
    struct edge_request_list attaching; /* attaches, oldest first */
    struct edge_load_shed *window;      /* how many may be in `waiting` */
    struct edge_focuses *focuses;       /* chats that sessions have open: edge/presence/focus.h */
    struct edge_watches *watches;       /* presence subscriptions: edge/presence/watch.h */
    edge_hint_source *sources;          /* of hints, by peer */
    uint64_t last_corr;
    bool draining;
    void (*leave)(const mesh_turn *turn, edge_core *core, edge_session *s); /* edge_session_cleanup_closed */
    struct edge_token_cache_entry *token_cache;                             /* edge/session/token_cache.h */
    /* Size of all requests that wait for a token check: edge/api/revocation_check.h, edge/session/auth_gate.h */
    size_t held_bytes;
    struct edge_signins *signins;             /* password checks in progress: edge/api/login.h */
    struct edge_moderation *moderation;       /* edge/handler/moderation.h */
    struct edge_address_rates *address_rates; /* edge/limit/auth_throttle.h */
    uint64_t *known_tokens;
    mesh_table *tenants;        /* edge/limit/rate_tenant.h */
    struct edge_others *others; /* load of the other edges: edge/handler/discovery.h */
};

#endif
