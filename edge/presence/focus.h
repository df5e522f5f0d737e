/* Focus: subscriptions to the chats that clients have open. The router that owns a focused chat sends the chat's
 * typing indicators and read counts. These best-effort updates are called hints (edge/presence/hints.h).
 *
 * The edge subscribes again whenever the router may have lost the subscription, or the edge may have missed a hint:
 * - The chat moved to another router.
 * - The link to the router came up.
 * - A frame of hints is missing.
 * - The router has sent nothing for too long.
 *
 * All focus and typing updates pass through one rate-limited queue. Otherwise a change of the hash ring, which moves
 * many chats at once, would flood the routers. */
#ifndef EDGE_FOCUS_H
#define EDGE_FOCUS_H

#include "edge/channel/channel.h"
#include "edge/common/pacer.h"
#include "edge/common/token_bucket.h"
#include "edge/session/ctx.h"

#define EDGE_FOCUS_MAX 8 /* maximum focused chats per session; focusing another evicts the oldest */
/* Limits the traffic to routers. Per EDGE_FOCUS_TICK_MS, the edge sends the queued requests (subscribe, unsubscribe,
 * typing) of at most this many subscriptions. */
#define EDGE_FOCUS_PER_TICK 256
#define EDGE_FOCUS_TICK_MS 20

typedef enum edge_hint_kind { EDGE_HINT_TYPING, EDGE_HINT_READ_BY, EDGE_HINT_KINDS } edge_hint_kind;

typedef struct edge_focus { /* one session's subscription to one chat */
    /* The subscribed session. NULL if the client has unsubscribed but the router has not been notified yet. */
    edge_session *session;
    edge_session_id id; /* session ID */
    const char *user;   /* the subscriber's user ID; stored after `chat` in the same allocation */
    mesh_peer router;   /* router that has the subscription, or MESH_NO_PEER */
    unsigned to_send;   /* SEND_* bits: messages to send to the router */
    bool typing;        /* the client reports that its user is typing */
    bool shown;         /* the client is showing a typing indicator */
    bool removed;       /* an inbox entry has shown that the user is no longer a member of the chat */
    /* The latest undelivered `typing` and `read_by` events, encoded. A buffer is empty if there is no update. */
    mesh_buf hints[EDGE_HINT_KINDS];
    bool has_hints;
    /* If the chat is a channel, `viewer` receives its posts, and the edge keeps no focus subscription at the router. */
    edge_viewer viewer;
    TAILQ_ENTRY(edge_focus) notify_queue; /* linked while has_hints is true */
    TAILQ_ENTRY(edge_focus) of_session;
    TAILQ_ENTRY(edge_focus) all;
    TAILQ_ENTRY(edge_focus) queue; /* linked while `to_send` is not 0 */
    char chat[];
} edge_focus;

TAILQ_HEAD(edge_focus_list, edge_focus);

typedef struct edge_focuses { /* all focus subscriptions; one instance per edge core */
    struct edge_focus_list all, queue;
    struct edge_focus_list notify_queue; /* subscriptions with undelivered events: edge/presence/hints.c */
    size_t n_notify;
    edge_pacer pacer; /* limits how fast the events in notify_queue are delivered */
    /* rate limit for delivering custom events to clients: edge/presence/chat_event.c */
    edge_token_bucket event_budget, piece_budget;
    /* When a budget is spent, the tenants that did not spend it share a reserve of a quarter of its rate. */
    edge_token_bucket event_reserve, piece_reserve;
    struct mesh_tenant_usage *event_usage, *piece_usage;
    mesh_ms next; /* when the next batch may be sent to routers */
} edge_focuses;

void edge_focus_init(edge_core *core);
void edge_focus_fini(edge_core *core); /* all sessions must have been freed */

void edge_focus_forget(edge_core *core, edge_session *s);                  /* ends all focuses of s */
void edge_focus_typing(const edge_ctx *ctx, const Client__Typing *typing); /* handles `typing` on a connection */

void edge_focus_sent(const edge_session *s, const char *chat); /* sending a message ends the user's typing */
/* discards the undelivered typing indicator and read count */
void edge_focus_drop_hints(edge_core *core, edge_focus *f);
edge_focus *edge_focus_find(const edge_session *s, const char *chat); /* NULL if the chat is not focused */
/* Called for each inbox entry delivered to s, because the user's membership can change while the client displays the
 * chat. If the entry removes the user from a focused chat, the edge stops sending that chat's typing indicators and
 * read counts to s. If the entry creates the chat or adds the user, the edge subscribes to the chat again. */
void edge_focus_entry(edge_core *core, edge_session *s, const Mesh__Entry *entry);

/* Called when the session's user blocks `person`. Ends the subscription to their direct chat. */
void edge_focus_blocked(edge_core *core, edge_session *s, const char *person);

/* ---- messages to routers ---- */
/* Moves subscriptions to the routers that now own their chats. Call this after a ring or link change. */
void edge_focus_update_routers(edge_core *core);
void edge_focus_resubscribe(edge_core *core, mesh_peer router); /* resends all subscriptions of this router */
/* sends queued updates; returns the next deadline */
mesh_ms edge_focus_turn(const mesh_turn *turn, edge_core *core);

#endif
