/* edge/presence/focus.h: the chats that clients have open. The routers that own them are told, and send hints: who
 * types there, how many have read (edge/presence/hints.h).
 *
 * A router is told again when it may have forgotten or sent something that did not arrive: it is another one now, its
 * link came up, a frame of hints is missing, or it is silent. All that a router is told goes through one queue, a few
 * at a time, so that a new ring causes no flood. */
#ifndef EDGE_FOCUS_H
#define EDGE_FOCUS_H

#include "edge/common/pacer.h"
#include "edge/session/ctx.h"

#define EDGE_FOCUS_MAX 8        /* chats that one session has open; with one more the oldest goes */
#define EDGE_FOCUS_PER_TICK 256 /* that routers are told of in ... */
#define EDGE_FOCUS_TICK_MS 20

typedef enum edge_hint_kind { EDGE_HINT_TYPING, EDGE_HINT_READ_BY, EDGE_HINT_KINDS } edge_hint_kind;

typedef struct edge_focus {          /* a chat that a session has open */
    edge_session *session;           /* NULL: not any more; the router is still to be told */
    edge_session_id id;              /* of the session */
    const char *user;                /* behind the chat's id */
    mesh_peer router;                /* that was told; MESH_NO_PEER: none */
    unsigned say;                    /* what the router is to be told */
    bool typing;                     /* the client says that its user types */
    bool shown;                      /* the client was told that somebody types */
    bool removed;                    /* the user is no member now, as the inbox shows */
    mesh_buf hints[EDGE_HINT_KINDS]; /* encoded, for the client; empty: no news */
    bool has_hints;
    TAILQ_ENTRY(edge_focus) telling; /* while has_hints */
    TAILQ_ENTRY(edge_focus) of_session;
    TAILQ_ENTRY(edge_focus) all;
    TAILQ_ENTRY(edge_focus) queue; /* while `say` is not 0 */
    char chat[];
} edge_focus;

TAILQ_HEAD(edge_focus_list, edge_focus);

typedef struct edge_focuses { /* part of the core's state */
    struct edge_focus_list all, queue;
    struct edge_focus_list telling; /* clients with news: edge/presence/hints.c */
    size_t n_telling;
    edge_pacer portion; /* of them */
    mesh_ms next;       /* when routers may be told more */
} edge_focuses;

void edge_focus_init(edge_core *core);
void edge_focus_fini(edge_core *core); /* no session is left */

void edge_focus_forget(edge_core *core, edge_session *s); /* all of a session that ends */

void edge_focus_sent(const edge_session *s, const char *chat);        /* a message to chat: its user types no more */
void edge_focus_drop_hints(edge_core *core, edge_focus *f);           /* what the client has not been told yet */
edge_focus *edge_focus_find(const edge_session *s, const char *chat); /* NULL: not open there */
/* s gets this entry: with the entry that removes its user from the chat, the hints end. */
void edge_focus_entry(edge_core *core, edge_session *s, const Mesh__Entry *entry);

/* Their user blocks this person: the direct chat with them is not open any more. */
void edge_focus_blocked(edge_core *core, edge_session *s, const char *person);

/* ---- telling routers ---- */
void edge_focus_owners(edge_core *core);                         /* another ring, or a link came up */
void edge_focus_again(edge_core *core, mesh_peer router);        /* tell it all that it was told, once more */
mesh_ms edge_focus_turn(const mesh_turn *turn, edge_core *core); /* returns when to come again */

#endif
