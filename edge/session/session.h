/* edge/session/session.h: one socket's session: its state, what it is sent, how it ends.
 *
 * HELLO      socket open, nothing proven
 * ASKING     one HTTP request, token good: it has neither device nor inbox, and ends with its answer
 * (edge/core/api_request.h) ATTACHING  token good, no Attached yet: nothing is known of the inbox REPLAYING  welcome
 * sent, the inbox flows, `live` not sent yet LIVE       the head of the attach was reached DRAINING   `reconnect` sent;
 * the inbox still flows CLOSED     the close code waits behind what is queued; input is ignored
 *
 * The attach has a state of its own: WAIT (until attach_at, a router up or a new ring) -> QUEUED (this or a later turn)
 * -> SENT -> DONE. From DONE it goes
 *   to QUEUED at a gap, a ring change or a lost router;
 *   to STARVED when the session's send queue is full, and from there to SENT when half of the queue is written.
 * It is NONE before hello and at the end. */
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

/* Bytes queued with answers: one of the longest pages, in JSON, above EDGE_SENDQ_MAX. Only a client that sends without
 * reading can get there, by the short answers; beyond: closed as slow. */
#define EDGE_ANSWERS_MAX (EDGE_SENDQ_MAX + 4096u * 1024)
#define EDGE_LIMITED_MAX 1000 /* refused frames, less what edge.rate has forgiven since; beyond: closed as flood */
#define EDGE_CLOSE_MS 30000   /* a closed session's last bytes may take this long */
#define EDGE_ASKS_PER_HEARTBEAT 3
#define EDGE_UNHEARD_MS 15000 /* three rounds of heads without this session: its router has forgotten it */

typedef enum edge_state {
    EDGE_HELLO,
    EDGE_ASKING,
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

/* Is a page of the user's state on its way? VOID: yes, but it goes on from a place that the client does not have any
 * more. */
typedef enum edge_state_read { EDGE_STATE_READ_NONE, EDGE_STATE_READ_SENT, EDGE_STATE_READ_VOID } edge_state_read;

/* IDLE: nothing to write; READY: in the core's list; TAKEN: given to the shell, which has not written yet. */
typedef enum edge_ready { EDGE_IDLE, EDGE_READY, EDGE_TAKEN } edge_ready;

/* In which form a session gets an entry: edge/session/client_event.h */
typedef enum edge_form { EDGE_FORM_PLAIN, EDGE_FORM_FULL, EDGE_FORMS } edge_form;

typedef struct edge_session edge_session;

typedef struct edge_activity { /* edge/presence/activity.h */
    Mesh__ActivityState now, told;
    mesh_ms active_at; /* not active: when it last was; 0: never */
    mesh_ms told_at;
    TAILQ_ENTRY(edge_session) resting;
    bool rests; /* its router has just been told */
    bool said;  /* the client has sent a `state` */
} edge_activity;

typedef struct edge_auth_gate { /* edge/session/auth_gate.h */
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
    edge_session_id id;               /* key of the core's table */
    TAILQ_ENTRY(edge_session) all;    /* in the order they were opened */
    TAILQ_ENTRY(edge_session) ready;  /* while ready_state is READY */
    TAILQ_ENTRY(edge_session) wheel;  /* always; bucket says where */
    TAILQ_ENTRY(edge_session) attach; /* while attach_state is QUEUED */
    TAILQ_ENTRY(edge_session) ack;    /* while ack_queued */
    TAILQ_HEAD(, edge_focus) focuses; /* the oldest first */
    unsigned n_focuses;
    struct edge_watch *watch; /* the people it shows; NULL: none yet */
    edge_activity activity;
    struct edge_request_list requests;
    unsigned n_requests; /* with those postponed */
    unsigned n_unsent;   /* of these, those that wait until files are marked: edge/handler/handle_media.h */
    TAILQ_HEAD(, edge_held_message)
    held; /* messages that wait for a hook (edge/handler/moderation.h), the oldest first */
    unsigned n_held;
    unsigned n_postponed; /* reads that wait for the client to take its queue: edge/upstream/backpressure.h */
    uint16_t bucket;

    edge_state state;
    edge_attach_state attach_state;
    edge_ready ready_state;
    edge_codec_kind codec;
    struct edge_exported
        *exported;        /* the page of `user.export` that is being made; NULL: none is (edge/api/export.h) */
    struct edge_web *web; /* its socket is HTTP requests (edge/core/long_poll.h); NULL: a WebSocket */
    bool read_again;      /* one of the postponed reads is on its way */
    bool ack_queued;      /* `acked` has to be sent to the router */
    bool active_sent;     /* with the last ack or attach: the user looks at this session */
    bool ask;             /* the shell is to ask for a sign of life */
    bool close_shown;     /* the shell was given close_code */
    uint16_t close_code;

    uint64_t address;   /* where it comes from, see edge_conn_limit_key; 0: limits of addresses do not count */
    char *token;        /* of the socket, until hello */
    char *user;         /* qualified; NULL before hello */
    char *device;       /* bare */
    char *name;         /* display name; NULL: none */
    char *jti;          /* of the token; NULL: none */
    char *token_device; /* the only device for which the token is; NULL: any */
    mesh_ms issued_ms;
    edge_auth_gate *gate; /* set until the user's store has accepted the token */
    bool token_new;       /* no attach is certain to carry this token to the store yet: attach again */
    bool attach_pending;  /* an attach was sent since the last one that succeeded */
    uint64_t hello_id;
    uint64_t attempt;  /* the hello's number by the device's own count, 0: none */
    unsigned features; /* edge_feature bits */
    unsigned rights;   /* edge_right bits (edge/auth/permissions.h) */
    bool by_key;       /* they are those of an API key */

    bool has_cursor; /* an inbox position is known: from hello or from Attached */
    bool attached_once;
    bool full_told; /* hello was answered with disk_full */
    uint64_t era;
    uint64_t forwarded; /* last inbox entry given to the client */
    uint64_t acked;     /* last inbox entry the client has stored */
    uint64_t acked_sent;
    uint64_t head;       /* of the inbox, as far as known */
    uint64_t live_at;    /* `live` is sent when forwarded reaches this entry */
    uint64_t stuck_at;   /* the entry missing at the last heads; 0: none was */
    uint64_t state_seq;  /* last change of the user's state given to the client: edge/inbox/state_feed.h */
    uint64_t state_head; /* the last one there is, as far as known */
    edge_state_read state_read;
    bool hides_last_seen;  /* the user lets nobody know, so the client is not told it of others */
    uint64_t audience_seq; /* the state_seq as of which this is so */
    uint64_t generation;
    uint64_t attach_corr; /* of the attach that is not answered yet */
    mesh_peer router;     /* that the last attach was sent to */
    uint8_t attach_retry; /* failures since the last success */

    mesh_ms opened_at;
    mesh_ms client_seen_at; /* last sign of life on the socket */
    mesh_ms ask_at;         /* without another one until then, ask for it */
    mesh_ms router_seen_at; /* DONE: when its router last sent an entry or a head for this session */
    mesh_ms token_until;    /* monotonic */
    mesh_ms attach_at;      /* WAIT: try again then */
    mesh_ms drain_at;       /* send `reconnect` then; MESH_NEVER: not draining */
    mesh_ms closed_at;      /* CLOSED since; DRAINING: close then */
    mesh_ms progress_at;    /* when the queue was last empty, or some of it was written */

    edge_token_bucket limit;         /* of frames, whatever they are */
    struct edge_rate_tenant *tenant; /* in which it has a place (edge/limit/rate_tenant.h); NULL: none */
    edge_rate_user *account; /* of the user (edge/limit/rate_user.h); NULL before the first request to the mesh */
    edge_token_bucket own;   /* this session's part of it */
    unsigned of_user;        /* sessions of the user at all edges; 0: not known */
    edge_token_bucket
        patience; /* refusals the client may still cause: they come back at the rate, and none left is a flood */
    edge_sendq queue;
};

edge_session *edge_session_new(edge_core *core, edge_codec_kind codec, const char *token, mesh_time now);
/* A client that gives no sign of life for so long is closed. It was asked for one after a heartbeat, and then
 * EDGE_ASKS_PER_HEARTBEAT times in each. */
mesh_ms edge_session_silence(const edge_core *core);
size_t edge_session_count(const edge_core *core);
edge_session *edge_session_find(const edge_core *core, edge_session_id id); /* NULL: not here */
/* The session, if it is attached at router `from`, which has just named it. NULL: it is not; counted as a stray. */
edge_session *edge_session_fed_by(const mesh_turn *turn, edge_core *core, mesh_peer from, edge_session_id id);

/* ---- where it is ---- */
/* The one place where state changes; a move that the table does not allow is our mistake. */
void edge_session_move(edge_session *s, edge_state to);
/* Have edge/core/session_timeout.c check s when its next deadline comes. To be called after anything that may bring
 * that closer. */
void edge_session_schedule(edge_core *core, edge_session *s);
void edge_session_queue_ack(edge_core *core, edge_session *s); /* unless the router has it, or it is queued */
/* Has the client said that its user looks at it? Then what the session has is seen, and need not ring elsewhere. One
 * that never says anything counts as active for presence, and not for this. */
bool edge_session_looks(const edge_session *s);

/* ---- what the client is sent ---- */
/* Queue one event. A session that is closed takes nothing; one with too much queued is closed as slow. */
void edge_session_put(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Event *event);
/* The same for events that are encoded already, in the session's codec. */
void edge_session_put_ready(const mesh_turn *turn, edge_core *core, edge_session *s, mesh_slice frames);
/* Queue the inbox entry that is open in core->push, in this form. */
void edge_session_push(const mesh_turn *turn, edge_core *core, edge_session *s, edge_form form, uint64_t inbox_seq);
/* The error event of fault. detail NULL or "": the fault's own message. */
void edge_session_error(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, uint32_t fault,
                        const char *detail);
/* The same with the time to wait before the next try; 0: the fault's own. */
void edge_session_error_after(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, uint32_t fault,
                              uint32_t after_ms);
/* Both. */
void edge_session_refuse(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, uint32_t fault,
                         uint32_t after_ms, const char *detail);
/* The mesh does not answer a request: the client is told, or, if the id is 0, edge/inbox/state_feed.c may ask again. */
void edge_session_unanswered(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id);
void edge_session_done(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id); /* nothing when id is 0 */
void edge_session_ready(edge_core *core, edge_session *s); /* there is something for the shell to do */
void edge_session_unready(edge_core *core, edge_session *s);
void edge_session_close(const mesh_turn *turn, edge_core *core, edge_session *s, edge_close code);

#endif
