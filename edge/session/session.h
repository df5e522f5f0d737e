/* A client session: its state machine, the events queued for it, and closing it. An attach is the request that
 * subscribes the session to its user's inbox.
 *
 *  HELLO           The connection is open but unauthenticated.
 *  SINGLE_REQUEST  A single authenticated HTTP request (edge/core/api_request.h). The session has no device or inbox,
 *                  and ends with the response.
 *  ATTACHING       The token is valid, and the first attach is in progress.
 *  REPLAYING       `welcome` was sent, and the backlog of the inbox is being delivered.
 *  LIVE            The client has caught up with the inbox head reported by the attach, and `live` was sent.
 *  DRAINING        `reconnect` was sent. Delivery continues.
 *  CLOSED          Input is ignored. The close code is sent after the queued events.
 *
 * The attach has its own state machine, normally WAIT -> QUEUED -> SENT -> DONE:
 *
 *  NONE    Before hello and after closing.
 *  WAIT    Lasts until the time attach_at, or until a router comes up or the ring changes.
 *  QUEUED  The attach is sent in this event loop iteration or a later one.
 *  SENT    The attach awaits its response.
 *  DONE    The attach succeeded. It is repeated after a gap in the entries, a ring change or the loss of the router.
 *  PAUSED  Follows DONE when the send queue is full. Changes to SENT once half of the queue is written. */
#ifndef EDGE_SESSION_H
#define EDGE_SESSION_H

#include <sys/queue.h>

#include "client.pb-c.h"
#include "edge/common/close_codes.h"
#include "edge/common/token_bucket.h"
#include "edge/common/types.h"
#include "edge/session/sendq.h"
#include "mesh/base/table.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/turn.h"

/* Hard limit of the send queue: EDGE_SENDQ_MAX plus room for the largest response, which is a full page of results in
 * JSON. Only a client that sends requests without reading the responses can exceed this limit. That client is
 * disconnected as too slow. */
#define EDGE_SENDQ_HARD_MAX (EDGE_SENDQ_MAX + 4096u * 1024)
/* A session is closed for flooding once the rate limit has rejected more than this many of its frames. The allowance
 * refills at edge.rate per second. */
#define EDGE_LIMITED_MAX 1000
#define EDGE_CLOSE_MS 30000 /* time to flush the queue of a closed session */
#define EDGE_PINGS_PER_HEARTBEAT 3
/* If a router sends nothing about a session for this long, the session subscribes to its inbox again. The timeout is
 * three times the interval at which a router reports its sessions (SessionHeads). */
#define EDGE_ROUTER_SILENCE_MS 15000

typedef enum edge_state {
    EDGE_HELLO,
    EDGE_SINGLE_REQUEST,
    EDGE_ATTACHING,
    EDGE_REPLAYING,
    EDGE_LIVE,
    EDGE_DRAINING,
    EDGE_CLOSED,
    EDGE_STATES
} edge_state;

typedef enum edge_attach_state {
    EDGE_ATTACH_NONE,
    EDGE_ATTACH_WAIT,
    EDGE_ATTACH_QUEUED,
    EDGE_ATTACH_SENT,
    EDGE_ATTACH_DONE,
    EDGE_ATTACH_PAUSED
} edge_attach_state;

/* Whether a read of the user's state from the store is in flight. STALE means that the client's state was reset
 * after the read was sent, so the result will be discarded. */
typedef enum edge_state_read { EDGE_STATE_READ_NONE, EDGE_STATE_READ_SENT, EDGE_STATE_READ_STALE } edge_state_read;

/* Output state of a session. IDLE: it has nothing to write. READY: it has output and is in the core's ready list.
 * TAKEN: the I/O layer has taken it from that list but has not written the output yet. DELAYED: its output waits
 * for the next event (edge/session/write_delay.h). */
typedef enum edge_ready { EDGE_IDLE, EDGE_READY, EDGE_TAKEN, EDGE_DELAYED } edge_ready;

/* Whether a session gets a chat entry with or without the fields of the feature "edits"; see
 * edge/session/client_event.h. */
typedef enum edge_form { EDGE_FORM_PLAIN, EDGE_FORM_FULL, EDGE_FORM_THREADS, EDGE_FORMS } edge_form;

typedef struct edge_session edge_session;

typedef struct edge_activity { /* a session's activity state; see edge/presence/activity.h */
    Mesh__ActivityState now, reported;
    mesh_ms active_at; /* when the session last stopped being active; 0: never */
    mesh_ms reported_at;
    TAILQ_ENTRY(edge_session) cooldown;
    bool in_cooldown; /* a change was sent within the last EDGE_ACTIVITY_MS */
    bool is_explicit; /* the client has sent a `state` request */
} edge_activity;

typedef struct edge_auth_gate { /* requests held during a token check; see edge/session/auth_gate.h */
    mesh_buf requests;
    unsigned n_requests;
    uint64_t refresh_id; /* the `refresh` request that presented the token; 0: none */
    mesh_ms token_until; /* the expiry of that token, monotonic */
    /* When the held requests time out. Only requests with an ID can time out, so this is MESH_NEVER if none has an
     * ID. */
    mesh_ms deadline;
} edge_auth_gate;

typedef struct edge_login_steps {  /* see edge/limit/login_share.h */
    uint8_t tried, placed, served; /* one bit per edge_login_step */
    bool asks_for_token;           /* the session is a sign-up, or a login with a password or a code */
} edge_login_steps;

typedef struct edge_request edge_request;
typedef struct edge_rate_user edge_rate_user;
TAILQ_HEAD(edge_request_list, edge_request);
TAILQ_HEAD(edge_session_list, edge_session);

struct edge_session {
    edge_session_id id;              /* key in core->sessions */
    TAILQ_ENTRY(edge_session) all;   /* link in core->all, which is in order of creation */
    TAILQ_ENTRY(edge_session) ready; /* linked while ready_state is READY or DELAYED */
    /* link in the timer wheel; `bucket` is the index of the list that holds the session */
    TAILQ_ENTRY(edge_session) wheel;
    TAILQ_ENTRY(edge_session) attach; /* linked while attach_state is QUEUED */
    TAILQ_ENTRY(edge_session) ack;    /* linked while ack_queued is true */
    struct edge_watch *watch;         /* presence subscriptions; NULL before the first `watch` */
    edge_activity activity;
    struct edge_request_list requests;
    unsigned n_requests; /* number of requests that await a response, including those not sent to a router yet */
    /* Number of requests that are not sent to a router yet, because their attachments must first be marked as in use
     * (edge/handler/handle_media.h). */
    unsigned n_unsent;
    /* messages that wait for the moderation webhook, oldest first */
    TAILQ_HEAD(, edge_held_message) held;
    unsigned n_held;
    unsigned n_timed;
    /* the client's requests that have no response yet, oldest first (edge/session/request_log.h) */
    TAILQ_HEAD(edge_timed_list, edge_timed_request) timed;
    /* Number of read requests that are postponed until the send queue drains (edge/upstream/backpressure.h). */
    unsigned n_postponed;
    TAILQ_HEAD(, edge_focus) focuses; /* chats that the client has open, oldest first */
    unsigned n_focuses;
    uint16_t bucket;

    edge_state state;
    edge_attach_state attach_state;
    edge_ready ready_state;
    edge_codec_kind codec;
    struct edge_http_session *web; /* state of an HTTP session; NULL for a WebSocket */
    bool read_resumed;             /* one of the postponed reads has been sent and awaits its response */
    bool ack_queued;               /* the client's latest ack (`acked`) is waiting to be sent to the router */
    uint8_t ack_repeats;           /* how often that ack's delay may still be repeated under load */
    bool active_sent;              /* whether the user was last reported to the router as active */
    bool ping_due;                 /* the I/O layer should check that the client is alive */
    bool close_reported;           /* close_code was passed to the I/O layer */
    uint16_t close_code;

    uint64_t address;   /* client address (edge_conn_limit_key); 0 exempts it from per-IP limits */
    char *token;        /* token from the WebSocket handshake; freed when `hello` arrives */
    char *user;         /* user ID with the tenant; NULL before hello */
    char *device;       /* device ID, without the tenant */
    char *name;         /* display name, or NULL */
    char *jti;          /* ID of the token, or NULL */
    char *token_device; /* device that the token is bound to; NULL: any */
    mesh_ms issued_ms;
    mesh_ms token_ends_ms; /* wall time from which the edges refuse the token */
    uint64_t account;      /* the account that the token is bound to; 0: any */
    /* The requests that are held until the user's store accepts the token. NULL if no token check is pending. */
    edge_auth_gate *gate;
    uint64_t hello_id;
    uint64_t attempt;  /* the device's own count of connection attempts; 0: not given */
    unsigned features; /* edge_feature bits */
    unsigned rights;   /* edge_right bits (edge/auth/permissions.h) */
    /* The user that the session's API key belongs to, with the tenant prefix. NULL for a user token. */
    char *key_user;
    bool by_key;    /* authenticated with an API key */
    bool moderated; /* with an API key: the request has the field `moderated` */
    bool cuts_off;  /* with an API key: the request is a ban, revocation or erasure (EDGE_REQUEST_CUTS_OFF) */
    /* The token has the right `parley-guest`, or the backend has marked its user. It never changes once the store has
     * accepted the session's first token. */
    bool guest;
    bool guest_claim; /* the token has that right */
    bool app_claim;   /* the token has the claim `app`, and the application itself signed it */
    /* True if the store may not have received the current token yet. The session must then attach again, so that the
     * store checks the token for revocation. */
    bool token_unsent;
    bool attach_pending; /* an attach has been sent, and none has succeeded since */
    /* The session's input is held while the edge fetches its token's signing key (edge/core/key_wait.h). */
    bool waits_for_key;

    bool has_cursor; /* the inbox position is known, from the client's hello or the router's response */
    bool attached_once;
    bool disk_full_sent; /* the client got disk_full in response to hello */
    edge_login_steps login_steps;
    struct edge_waiting_login *waiting_login; /* NULL unless the login is queued: edge/limit/login_share.h */
    uint64_t era;
    uint64_t forwarded; /* last inbox entry sent to the client */
    uint64_t acked;     /* last inbox entry that the client has stored */
    uint64_t acked_sent;
    /* The seq of the only entry from another user after acked_sent. 0: there is none; UINT64_MAX: there are several. */
    uint64_t received_seq;
    mesh_ms ack_due; /* when to send the queued ack; 0 means in this event loop iteration */
    uint64_t head;   /* latest known inbox entry */
    /* The latest inbox entry at the time of the attach. The client gets the `live` event when `forwarded` reaches this
     * value. */
    uint64_t live_at;
    /* The inbox_seq of the entry that this session was missing at the router's last periodic report, or 0. If that
     * entry is still missing at the next report, the session attaches again. */
    uint64_t missing_seq;
    uint64_t state_seq;         /* last state change sent to the client: edge/inbox/state_feed.h */
    uint64_t state_head;        /* latest state change that the edge knows to exist */
    uint64_t awaited_state_seq; /* inbox entries wait until state_seq has reached it; 0 if they do not wait */
    edge_state_read state_read;
    bool has_deferred_entries; /* an entry was dropped during that wait */
    /* The user hides their last seen time, and therefore cannot see other users' last seen times. */
    bool hides_last_seen;
    /* The position in the state feed at which `hides_last_seen` was last set. Changes up to this position are
     * ignored. */
    uint64_t audience_seq;
    uint64_t generation;
    uint64_t attach_corr;   /* correlation ID of the attach in flight */
    mesh_peer router;       /* the router to which the last attach was sent */
    uint8_t attach_retry;   /* consecutive failed attaches */
    unsigned user_sessions; /* sessions of the user on all edges; 0: unknown */

    /* The next page of the chat list: its token or NULL, and the matching `before` (edge/session/chat_page.h). */
    char *page_token;
    uint64_t page_before;

    mesh_ms opened_at;
    mesh_ms client_seen_at; /* last activity on the connection */
    mesh_ms next_ping_at;   /* earliest time of the next liveness check */
    /* While attached: when the router last sent an entry or a periodic report for this session. */
    mesh_ms router_seen_at;
    mesh_ms token_until; /* expiry of the token, monotonic */
    mesh_ms attach_at;   /* in EDGE_ATTACH_WAIT: when to try the next attach */
    mesh_ms drain_at;    /* when to send `reconnect`; MESH_NEVER: not draining */
    /* In state CLOSED, the time at which the session was closed. In state DRAINING, the time at which it will be
     * closed. */
    mesh_ms closed_at;
    /* The last time that the send queue was empty or that bytes from it were written. Used to detect a client that has
     * stopped reading. */
    mesh_ms progress_at;
    mesh_ms write_at; /* in EDGE_DELAYED: when the delay ends */

    edge_token_bucket limit; /* rate limit for frames of any type */
    /* The tenant whose session limit this session counts toward, or NULL (edge/limit/rate_tenant.h). */
    struct edge_rate_tenant *tenant;
    edge_rate_user *user_rate; /* the user's rate limit state; NULL before the first mesh request */
    /* This session's guaranteed share of the user's rate limit, which the user's other sessions cannot use up. */
    edge_token_bucket rate_share;
    /* How many more frames may be rejected by the rate limit before the session is closed; see EDGE_LIMITED_MAX. */
    edge_token_bucket flood_budget;
    edge_sendq queue;
};

edge_session *edge_session_new(edge_core *core, edge_codec_kind codec, const char *token, mesh_time now);
void edge_session_drop_token(edge_core *core, edge_session *s); /* frees s->token */
/* Returns how long a client may be silent before its session is closed: 2.5 heartbeat intervals. After the first of
 * these intervals, the edge checks EDGE_PINGS_PER_HEARTBEAT times per interval whether the client is alive. */
mesh_ms edge_session_silence(const edge_core *core);
size_t edge_session_count(const edge_core *core);
edge_session *edge_session_find(const edge_core *core, edge_session_id id); /* NULL if there is none */
/* Looks up the session that a message from the router `from` refers to, and updates the session's router_seen_at. If
 * the session is not subscribed to its inbox at that router, counts the unexpected message in the metrics and returns
 * NULL. */
edge_session *edge_session_find_attached(const mesh_turn *turn, edge_core *core, mesh_peer from, edge_session_id id);

/* ---- state ---- */
/* Sets s->state, which no other code may assign. Asserts that the transition is allowed. */
void edge_session_move(edge_session *s, edge_state to);
/* Schedules the timeout check of s for its next deadline. Call this after any change that can make a deadline
 * earlier. */
void edge_session_schedule(edge_core *core, edge_session *s);
/* Queues the client's latest ack for the router, unless the router already has it. The ack is sent at the end of
 * this event loop iteration. */
void edge_session_queue_ack(edge_core *core, edge_session *s);
/* Like edge_session_queue_ack, but delays the ack until `due`. Does nothing if an ack of s is already queued.
 * Delayed acks are sent in the order in which they were queued. */
void edge_session_defer_ack(edge_core *core, edge_session *s, mesh_ms due);
void edge_session_unqueue_ack(edge_core *core, edge_session *s);
/* Returns true if the client has explicitly reported that the user is active. Messages delivered to such a client count
 * as seen, so the user's other devices get no push notification. Returns false for a client that never reports its
 * state, although presence shows that client's user as active. */
bool edge_session_is_active(const edge_session *s);
/* Returns true if the client can decode compressed output. */
bool edge_session_accepts_compression(const edge_session *s);

/* ---- sending events ---- */
/* Queues an event, unless the session is closed. If the queue exceeds EDGE_SENDQ_HARD_MAX, closes the session as slow.
 */
void edge_session_put(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Event *event);
/* Like edge_session_put, for events already encoded in the session's codec. They must contain no credential. */
void edge_session_put_ready(const mesh_turn *turn, edge_core *core, edge_session *s, mesh_slice frames);
/* Like the two functions above, for events that may wait to share a write (edge/session/write_delay.h). */
void edge_session_put_delayed(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Event *event);
void edge_session_put_ready_delayed(const mesh_turn *turn, edge_core *core, edge_session *s, mesh_slice frames);
/* Passes the delayed output that is due to the I/O layer. Returns the next deadline, or MESH_NEVER. */
mesh_ms edge_session_release_delayed(edge_core *core, mesh_ms now);
/* Queues an inbox entry for the client. The caller has already set the entry in core->push[form]. */
void edge_session_push(const mesh_turn *turn, edge_core *core, edge_session *s, edge_form form, uint64_t inbox_seq);
/* Queues an error event. If detail is NULL or empty, the client gets the fault's default message. */
void edge_session_error(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, uint32_t fault,
                        const char *detail);
/* Queues an error event with a retry delay; 0 selects the fault's default delay. */
void edge_session_error_after(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, uint32_t fault,
                              uint32_t after_ms);
/* Queues an error event with both a retry delay and a message. */
void edge_session_refuse(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, uint32_t fault,
                         uint32_t after_ms, const char *detail);
/* Sends FAULT_UNAVAILABLE, marked so that the client knows that only old messages are affected. */
void edge_session_cold_unavailable(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id,
                                   const char *detail);
/* Sends FAULT_UNAUTHORIZED with Error.logged_out. */
void edge_session_logged_out(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id);
/* Sends the same error, with the tenant's erasure as the reason. */
void edge_session_tenant_erased(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id);
/* The prefix of the jti of a token that was issued for a one-time code. */
#define EDGE_SESSION_CODE_JTI "code-"
/* Describes the session's token for a store. The result borrows from s. */
Mesh__Token edge_session_token(const edge_session *s);
/* Sends an error that the user's mute or ban in a chat has caused. */
void edge_session_restricted(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, uint32_t fault,
                             const Mesh__Restriction *restriction);
/* Sends FAULT_RATE_LIMITED for a limit that applies to one chat. chat_limit is the value of Error.chat_limit. */
void edge_session_chat_limited(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, uint32_t after_ms,
                               const char *detail, const char *chat_limit);
/* Called when a request to a router got no response. The client's request `id` fails with FAULT_UNAVAILABLE. If `id` is
 * 0, the request was the edge's own read of the user's state, and edge/inbox/state_feed.c may retry it. */
void edge_session_unanswered(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id);
void edge_session_done(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id); /* no effect if id is 0 */
void edge_session_ready(edge_core *core, edge_session *s); /* tells the I/O layer that s has output or must be closed */
void edge_session_unready(edge_core *core, edge_session *s);
void edge_session_close(const mesh_turn *turn, edge_core *core, edge_session *s, edge_close code);

/* Returns true if the moderation webhook and the user's ban from the tenant apply to the session's requests. */
static inline bool edge_session_is_moderated(const edge_session *s)
{
    return !s->by_key || s->moderated;
}

#endif
