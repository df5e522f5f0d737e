/* A client session: its state machine, the events queued for it, and closing it.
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
 * The attach has its own state machine: WAIT -> QUEUED -> SENT -> DONE. The attach leaves WAIT at the time attach_at,
 * or earlier if a router comes up or the ring changes. A QUEUED attach is sent in this turn or a later one. From DONE,
 * the session attaches again after a gap, a ring change or the loss of its router. It goes to STARVED when the send
 * queue is full, and from there to SENT once half of the queue is written. The state is NONE before hello and after
 * closing. */
#ifndef EDGE_SESSION_H
#define EDGE_SESSION_H

#include <sys/queue.h>

#include "client.pb-c.h"
#include "edge/common/close_codes.h"
#include "edge/common/token_bucket.h"
#include "edge/common/types.h"
#include "edge/session/sendq.h"
#include "mesh/conf/conf.h"
#include "mesh/msg/turn.h"
#include "mesh/table.h"

/* Hard limit of the send queue: EDGE_SENDQ_MAX plus the largest page in JSON. Only a client that sends requests without
 * reading the responses can exceed it, and is then closed as slow. */
#define EDGE_SENDQ_HARD_MAX (EDGE_SENDQ_MAX + 4096u * 1024)
/* Number of frames over the rate limit that a session may send before it is closed for flooding. This allowance refills
 * at edge.rate per second. */
#define EDGE_LIMITED_MAX 1000
#define EDGE_CLOSE_MS 30000 /* time to flush the queue of a closed session */
#define EDGE_PINGS_PER_HEARTBEAT 3
/* A session re-attaches if its router has sent nothing about it for this long. The time spans three of the router's
 * periodic SessionHeads messages. */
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
    EDGE_ATTACH_STARVED
} edge_attach_state;

/* Whether a read of the user's state is in flight. STALE means that the read in flight started from a position that the
 * client no longer has, so its result will be discarded. */
typedef enum edge_state_read { EDGE_STATE_READ_NONE, EDGE_STATE_READ_SENT, EDGE_STATE_READ_STALE } edge_state_read;

/* IDLE: nothing to write. READY: in the core's ready list. TAKEN: passed to the I/O layer, but not written yet. */
typedef enum edge_ready { EDGE_IDLE, EDGE_READY, EDGE_TAKEN } edge_ready;

/* The form in which a session gets an entry; see edge/session/client_event.h. */
typedef enum edge_form { EDGE_FORM_PLAIN, EDGE_FORM_FULL, EDGE_FORMS } edge_form;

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
    mesh_ms deadline;    /* when the held requests time out; MESH_NEVER: none has an ID */
} edge_auth_gate;

typedef struct edge_request edge_request;
typedef struct edge_rate_user edge_rate_user;
TAILQ_HEAD(edge_request_list, edge_request);
TAILQ_HEAD(edge_session_list, edge_session);

struct edge_session {
    edge_session_id id;               /* key in core->sessions */
    TAILQ_ENTRY(edge_session) all;    /* link in core->all, which is in order of creation */
    TAILQ_ENTRY(edge_session) ready;  /* linked while ready_state is READY */
    TAILQ_ENTRY(edge_session) wheel;  /* always linked, in the timer wheel bucket `bucket` */
    TAILQ_ENTRY(edge_session) attach; /* linked while attach_state is QUEUED */
    TAILQ_ENTRY(edge_session) ack;    /* linked while ack_queued is true */
    TAILQ_HEAD(, edge_focus) focuses; /* chats that the client has open, oldest first */
    unsigned n_focuses;
    struct edge_watch *watch; /* presence subscriptions; NULL before the first `watch` */
    edge_activity activity;
    struct edge_request_list requests;
    unsigned n_requests; /* pending requests, including postponed ones */
    unsigned n_unsent;   /* requests that wait for attachments to be marked: edge/handler/handle_media.h */
    /* messages that wait for the moderation webhook, oldest first */
    TAILQ_HEAD(, edge_held_message) held;
    unsigned n_held;
    unsigned n_postponed; /* reads that wait for the send queue to drain: edge/upstream/backpressure.h */
    uint16_t bucket;

    edge_state state;
    edge_attach_state attach_state;
    edge_ready ready_state;
    edge_codec_kind codec;
    struct edge_export_page *export_page; /* the page of `user.export` being built, or NULL */
    struct edge_http_session *web;        /* state of an HTTP session; NULL for a WebSocket */
    bool read_resumed;                    /* a postponed read is in flight */
    bool ack_queued;                      /* `acked` must be sent to the router */
    bool active_sent;                     /* the `active` flag of the last ack or attach */
    bool ping_due;                        /* the I/O layer should check that the client is alive */
    bool close_reported;                  /* close_code was passed to the I/O layer */
    uint16_t close_code;

    uint64_t address;   /* client address (edge_conn_limit_key); 0 exempts it from per-IP limits */
    char *token;        /* token from the handshake; freed at hello */
    char *user;         /* user ID with the tenant; NULL before hello */
    char *device;       /* device ID, without the tenant */
    char *name;         /* display name, or NULL */
    char *jti;          /* ID of the token, or NULL */
    char *token_device; /* device that the token is bound to; NULL: any */
    mesh_ms issued_ms;
    edge_auth_gate *gate; /* non-NULL until the user's store has accepted the token */
    bool token_new;       /* another attach is needed, because the store may not have received this token */
    bool attach_pending;  /* an attach has been sent, and none has succeeded since */
    bool waits_for_key;   /* input is held: edge/core/key_wait.h */
    uint64_t hello_id;
    uint64_t attempt;  /* the device's own count of connection attempts; 0: not given */
    unsigned features; /* edge_feature bits */
    unsigned rights;   /* edge_right bits (edge/auth/permissions.h) */
    bool by_key;       /* authenticated with an API key */

    bool has_cursor; /* the inbox position is known, from hello or from Attached */
    bool attached_once;
    bool disk_full_sent; /* the client got disk_full in response to hello */
    uint64_t era;
    uint64_t forwarded; /* last inbox entry sent to the client */
    uint64_t acked;     /* last inbox entry that the client has stored */
    uint64_t acked_sent;
    uint64_t head;       /* latest known inbox entry */
    uint64_t live_at;    /* `live` is sent when `forwarded` reaches this entry */
    uint64_t stuck_at;   /* inbox_seq that was missing at the router's last head report; 0: none */
    uint64_t state_seq;  /* last state change sent to the client: edge/inbox/state_feed.h */
    uint64_t state_head; /* latest known state change */
    edge_state_read state_read;
    bool hides_last_seen;  /* the user hides their last seen time, and so does not see that of others */
    uint64_t audience_seq; /* state_seq at which hides_last_seen was set */
    uint64_t generation;
    uint64_t attach_corr; /* correlation ID of the attach in flight */
    mesh_peer router;     /* the router to which the last attach was sent */
    uint8_t attach_retry; /* consecutive failed attaches */

    mesh_ms opened_at;
    mesh_ms client_seen_at; /* last activity on the connection */
    mesh_ms next_ping_at;   /* earliest time of the next liveness check */
    mesh_ms router_seen_at; /* in EDGE_ATTACH_DONE: when the router last sent an entry or inbox head */
    mesh_ms token_until;    /* expiry of the token, monotonic */
    mesh_ms attach_at;      /* in EDGE_ATTACH_WAIT: when to try the next attach */
    mesh_ms drain_at;       /* when to send `reconnect`; MESH_NEVER: not draining */
    mesh_ms closed_at;      /* CLOSED: when it was closed; DRAINING: when to close it */
    mesh_ms progress_at;    /* when the queue was last empty or partly written */

    edge_token_bucket limit;         /* rate limit for frames of any type */
    struct edge_rate_tenant *tenant; /* tenant that counts this session, or NULL: edge/limit/rate_tenant.h */
    edge_rate_user *user_rate;       /* the user's rate limit state; NULL before the first mesh request */
    edge_token_bucket rate_share;    /* this session's guaranteed share of user_rate */
    unsigned user_sessions;          /* sessions of the user on all edges; 0: unknown */
    edge_token_bucket flood_budget;  /* rate-limited frames still tolerated; see EDGE_LIMITED_MAX */
    edge_sendq queue;
};

edge_session *edge_session_new(edge_core *core, edge_codec_kind codec, const char *token, mesh_time now);
void edge_session_drop_token(edge_core *core, edge_session *s); /* frees s->token */
/* Returns how long a client may be silent before its session is closed. The edge checks the client's liveness after one
 * heartbeat interval, and then EDGE_PINGS_PER_HEARTBEAT times per interval. */
mesh_ms edge_session_silence(const edge_core *core);
size_t edge_session_count(const edge_core *core);
edge_session *edge_session_find(const edge_core *core, edge_session_id id); /* NULL if there is none */
/* Looks up a session that a message from router `from` refers to, and updates router_seen_at. If the session is not
 * attached to that router, counts the message as stray and returns NULL. */
edge_session *edge_session_find_attached(const mesh_turn *turn, edge_core *core, mesh_peer from, edge_session_id id);

/* ---- state ---- */
/* Sets s->state, which no other code may assign. Asserts that the transition is allowed. */
void edge_session_move(edge_session *s, edge_state to);
/* Schedules the timeout check of s for its next deadline. Call this after any change that can make a deadline
 * earlier. */
void edge_session_schedule(edge_core *core, edge_session *s);
void edge_session_queue_ack(edge_core *core, edge_session *s); /* no effect if the ack is already sent or queued */
/* Returns whether the client has explicitly reported that the user is active. Delivered messages then count as seen,
 * and need no push notification on other devices. For a client that never reports its state this returns false,
 * although presence treats that client as active. */
bool edge_session_is_active(const edge_session *s);

/* ---- sending events ---- */
/* Queues an event, unless the session is closed. If the queue exceeds EDGE_SENDQ_HARD_MAX, closes the session as slow.
 */
void edge_session_put(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Event *event);
/* Like edge_session_put, for events already encoded in the session's codec. */
void edge_session_put_ready(const mesh_turn *turn, edge_core *core, edge_session *s, mesh_slice frames);
/* Queues the inbox entry that was prepared in core->push[form]. */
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
/* Handles a mesh request that got no response: the client's request `id` fails with FAULT_UNAVAILABLE. An `id` of 0
 * means the edge's own read of the user's state, which edge/inbox/state_feed.c may then retry. */
void edge_session_unanswered(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id);
void edge_session_done(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id); /* no effect if id is 0 */
void edge_session_ready(edge_core *core, edge_session *s); /* tells the I/O layer that s has output or must be closed */
void edge_session_unready(edge_core *core, edge_session *s);
void edge_session_close(const mesh_turn *turn, edge_core *core, edge_session *s, edge_close code);

#endif
