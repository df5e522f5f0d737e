/* Focus: subscriptions to the chats that clients have open. The router that owns a focused chat sends its hints, which
 * are typing indicators and read counts (edge/presence/hints.h).
 *
 * The edge resubscribes whenever router state or hints may have been lost: the chat moved to another router, the link
 * came up, a hint frame is missing, or the router is silent. All messages to routers pass through one paced queue, so
 * that a ring change does not cause a flood. */
#ifndef EDGE_FOCUS_H
#define EDGE_FOCUS_H

#include "edge/common/pacer.h"
#include "edge/session/ctx.h"

#define EDGE_FOCUS_MAX 8        /* maximum focused chats per session; focusing another evicts the oldest */
#define EDGE_FOCUS_PER_TICK 256 /* queue entries sent to routers per tick */
#define EDGE_FOCUS_TICK_MS 20

typedef enum edge_hint_kind { EDGE_HINT_TYPING, EDGE_HINT_READ_BY, EDGE_HINT_KINDS } edge_hint_kind;

typedef struct edge_focus {          /* one session's subscription to one chat */
    edge_session *session;           /* NULL if the focus has ended but the router has not been notified yet */
    edge_session_id id;              /* session ID */
    const char *user;                /* stored after `chat` in the same allocation */
    mesh_peer router;                /* router that has the subscription, or MESH_NO_PEER */
    unsigned to_send;                /* SEND_* bits: messages to send to the router */
    bool typing;                     /* the client reports that its user is typing */
    bool shown;                      /* the client is showing a typing indicator */
    bool removed;                    /* the inbox shows that the user is no longer a member */
    mesh_buf hints[EDGE_HINT_KINDS]; /* encoded events for the client; empty if there is no update */
    bool has_hints;
    TAILQ_ENTRY(edge_focus) notify_queue; /* linked while has_hints is true */
    TAILQ_ENTRY(edge_focus) of_session;
    TAILQ_ENTRY(edge_focus) all;
    TAILQ_ENTRY(edge_focus) queue; /* linked while `to_send` is not 0 */
    char chat[];
} edge_focus;

TAILQ_HEAD(edge_focus_list, edge_focus);

typedef struct edge_focuses { /* all focus subscriptions; one instance per edge core */
    struct edge_focus_list all, queue;
    struct edge_focus_list notify_queue; /* focuses with hints to deliver: edge/presence/hints.c */
    size_t n_notify;
    edge_pacer pacer; /* paces notify_queue */
    mesh_ms next;     /* when the next batch may be sent to routers */
} edge_focuses;

void edge_focus_init(edge_core *core);
void edge_focus_fini(edge_core *core); /* all sessions must have been freed */

void edge_focus_forget(edge_core *core, edge_session *s); /* ends all focuses of s */

void edge_focus_sent(const edge_session *s, const char *chat);        /* sending a message ends the user's typing */
void edge_focus_drop_hints(edge_core *core, edge_focus *f);           /* discards undelivered hints */
edge_focus *edge_focus_find(const edge_session *s, const char *chat); /* NULL if the chat is not focused */
/* Called for each entry delivered to s. If the entry removes the user from the chat, this stops the chat's hints. If it
 * adds the user, this resubscribes. */
void edge_focus_entry(edge_core *core, edge_session *s, const Mesh__Entry *entry);

/* Ends the focus on the direct chat with a user that the session's user has blocked. */
void edge_focus_blocked(edge_core *core, edge_session *s, const char *person);

/* ---- messages to routers ---- */
void edge_focus_owners(edge_core *core);                         /* call after a ring or link change */
void edge_focus_resubscribe(edge_core *core, mesh_peer router);  /* resends all subscriptions of this router */
mesh_ms edge_focus_turn(const mesh_turn *turn, edge_core *core); /* returns the next deadline */

#endif
