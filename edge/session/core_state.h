/* The state of one edge core, shared by its modules. Private to edge/.
 *
 *  Requests:   core/core.c parses a frame, core/dispatch.c calls its handler, and upstream/pending.c records the
 *              resulting mesh request and sends it to a router.
 *  Responses:  core/response.c finds the pending request and calls its on_response callback, or converts the
 *              response to a client event. session/session.c queues the event.
 *  Delivery:   core/core_mesh.c passes pushed entries to inbox/delivery.c, and hints to edge/presence/hints.c.
 *  Timers:     session/timer_wheel.c finds the sessions that are due, and core/session_timeout.c handles them. */
#ifndef EDGE_CORE_STATE_H
#define EDGE_CORE_STATE_H

#include "edge/auth/api_keys.h"
#include "edge/auth/jwt.h"
#include "edge/codec/codec.h"
#include "edge/session/hint_source.h"
#include "edge/session/http_types.h"
#include "edge/session/session.h"
#include "edge/session/timer_wheel.h"
#include "edge/session/write_delay.h"
#include "mesh/base/rand.h"
#include "mesh/base/table.h"
#include "mesh/msg/distances.h"
#include "mesh/msg/ring.h"
#include "mesh/os/stats.h"

TAILQ_HEAD(edge_rate_user_list, edge_rate_user);

struct edge_core {
    const mesh_conf *conf;
    const mesh_conf *limits; /* reloadable limits; see edge_core_set_limits */
    mesh_peer self;
    const mesh_distances *distances; /* may be NULL */
    const mesh_table *zones;         /* valid time zone names; NULL accepts any name */
    const struct edge_media *media;  /* NULL if file storage is disabled */
    /* Clock for the timestamps of uploaded files. If its `wall` is 0, the system clock is used instead. */
    mesh_time media_clock;
    struct edge_media_marks *marks; /* attachments to mark as in use: edge/media/media_marks.h */
    /* Queue of edge_media_use_result: the stores' responses on whether a message still uses a file. */
    mesh_buf file_use_results;
    uint64_t first_use_corr, last_use_corr; /* the latest such queries with consecutive correlation IDs */
    mesh_buf owner_verdicts;                /* queue of edge_media_verdict */
    /* `upload` requests that wait for the bucket; NULL without multipart uploads. Owned by the I/O layer. */
    struct edge_media_multipart *multipart;
    edge_jwt_keys *keys;
    edge_jwt_rules token_rules;
    bool key_missing; /* True if a token has matched no key since the last call of edge_core_clear_key_missing. */
    /* client input that is held while a token verification key is fetched: edge/core/key_wait.h */
    struct edge_key_wait *key_wait;
    edge_api_keys api_keys;
    int64_t rate, burst;
    mesh_ms heartbeat_ms, ttl_ms, drain_ms;
    size_t max_sessions;
    bool receipts; /* the setting edge.receipts */

    mesh_rand rand;
    mesh_ring *ring;
    uint64_t old_ring_epoch;                /* of the latest ring that was ignored for its level */
    struct mesh_tenant_table *tenant_table; /* plans and suspensions: mesh/msg/tenant_table.h */
    struct edge_tenant_sync *tenant_sync;   /* edge/core/tenant_sync.h */
    mesh_ms registry_age_due;               /* when to next update the metric EDGE_METRIC_REGISTRY_AGE */
    mesh_stats *stats;
    mesh_arena *arena; /* scratch memory for one call into the core */
    edge_codec_push push[EDGE_FORMS];
    bool *up; /* by peer: whether the link is up */

    mesh_table *sessions; /* by ID; the list `all` owns the sessions */
    struct edge_session_list all, ready, attach_queue, ack_queue;
    struct edge_session_list web_ready; /* HTTP sessions that have a response to send */
    mesh_table *callers;                /* HTTP sessions, by the ID of their open request */
    /* sessions that must wait before reporting their next activity change, oldest first */
    struct edge_session_list activity_cooldown;
    edge_timer_wheel wheel;
    edge_write_delay write_delay;
    mesh_table *requests;                       /* pending mesh requests, by correlation ID */
    mesh_table *user_rates;                     /* rate limit state by user: edge/limit/rate_user.h */
    struct edge_rate_user_list idle_user_rates; /* rate limit state of users without a session */
    struct edge_request_list waiting;           /* pending client requests, ordered by deadline */
    /* pending inbox subscription requests (attaches), ordered by deadline */
    struct edge_request_list attaching;
    struct edge_load_shed *load_shed; /* limits the pending client requests per shard */
    struct edge_focuses *focuses;     /* chats that sessions have open: edge/presence/focus.h */
    struct edge_channels *channels;   /* channels that sessions watch: edge/channel/channel.h */
    struct edge_watches *watches;     /* presence subscriptions: edge/presence/watch.h */
    /* The state of each router's stream of presence, typing and read count updates, indexed by peer. */
    edge_hint_source *hint_sources;
    struct edge_login_share *login_share; /* logins that wait for an overloaded shard: edge/limit/login_share.h */
    uint64_t last_corr;
    bool draining;
    struct edge_health *health; /* edge/core/health.h */
    bool cut_off;               /* missing links keep this edge from serving its clients */
    bool sends_away;            /* the edge is cut off, and the config has other edges */
    /* edge/session/stall.h */
    /* If the next event loop iteration starts after this time, the edge has stalled (edge/session/stall.h). The value
     * is 0 before the first iteration. */
    mesh_ms stall_at;
    mesh_ms stall_drained_at; /* after a stall, writes are rejected until this time */
    void (*on_close)(const mesh_turn *turn, edge_core *core, edge_session *s); /* set to edge_session_cleanup_closed */
    /* set to edge_moderation_on_unanswered */
    void (*on_unanswered)(const mesh_turn *turn, edge_core *core, edge_session *s);
    /* set to edge_request_log_end */
    void (*on_event)(edge_core *core, edge_session *s, const Client__Event *event, mesh_ms now);
    /* recently accepted HTTP tokens: edge/session/token_cache.h */
    struct edge_token_cache_entry *token_cache;
    /* Size of all requests that wait for a token check: edge/api/revocation_check.h, edge/session/auth_gate.h */
    struct mesh_tenant_usage *held_bytes;
    size_t token_bytes;                 /* total size of edge_session.token in all sessions */
    struct edge_logins *logins;         /* password checks in progress: edge/api/login.h */
    struct edge_moderation *moderation; /* messages held for the moderation webhook: edge/handler/moderation.h */
    struct edge_rate_ip *address_rates; /* per-IP rate limits: edge/limit/auth_throttle.h */
    uint64_t *known_tokens;
    struct edge_log_limit *log_limit; /* edge/session/log_limit.h */
    mesh_table *tenants;              /* limits and usage by tenant name: edge/limit/rate_tenant.h */
    mesh_table *idle_tenants;         /* those among them without a session, in the order in which they lost it */
    struct edge_discovery *discovery; /* load of the other edges: edge/handler/discovery.h */
};

#endif
