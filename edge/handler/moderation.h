/* edge/handler/moderation.h: messages that wait while a hook of the app's backend looks at them (docs/hooks.md). It
 * lets each one through, changes its text, or refuses it.
 *
 * Asked are: messages and edits of users; with `before_chats` also names and pictures of groups. Not asked: what the
 * app's backend writes itself, with an API key.
 *
 * A session's messages go on to the mesh in the order in which they came, so a later one waits for the earlier. All its
 * other requests, and all other sessions, wait for nothing.
 *
 *   handle_message.c -> edge_moderation_ask: the message is held, and asked about
 *   the shell (moderation_client.c): edge_moderation_next, calls the backend, edge_moderation_answered
 *   -> the message goes on as it is; or as send_judged, with another text or refused
 *
 * A client without an answer sends the same again, and the hook may say something else then. What was stored counts: so
 * send_judged has the hash of what the client sent (mesh/msg/dedupe_hash.h), and a refused message goes to the store,
 * too, which knows whether it was stored before.
 *
 * What goes wrong:
 *   no answer within before_ms, or none that can be read -> before_default decides.
 *   EDGE_MODERATION_FAILURES in a row -> before_default decides at once, and one message after each pause asks again.
 *   the client goes away -> its messages are dropped. It has no ack, and sends them again. */
#ifndef EDGE_MODERATION_H
#define EDGE_MODERATION_H

#include "edge/session/ctx.h"

#define EDGE_MODERATION_MAX 1000                  /* messages of all sessions that are held; beyond: FAULT_BUSY */
#define EDGE_MODERATION_BYTES (64u * 1024 * 1024) /* the same, in bytes */
#define EDGE_MODERATION_FAILURES 5
#define EDGE_MODERATION_PAUSE_MS 1000 /* doubles up to ... */
#define EDGE_MODERATION_PAUSE_MAX_MS 30000
#define EDGE_MODERATION_REASON 200 /* code points of the reason that a client is shown */
#define EDGE_MODERATION_WHY 100    /* bytes of an error that are kept */

typedef struct edge_held_message edge_held_message;
TAILQ_HEAD(edge_held_message_list, edge_held_message);

typedef struct edge_moderation {         /* of a core */
    const struct mesh_hook_conf *hook;   /* NULL: none is asked, and all below is empty */
    mesh_table *tickets;                 /* of those asked about */
    struct edge_held_message_list asked; /* the same, by deadline */
    struct edge_held_message_list calls; /* of these, those that the shell has not got yet */
    uint64_t last_ticket;
    size_t n, bytes;   /* held */
    unsigned failures; /* in a row */
    mesh_ms paused_until;
    mesh_ms error_at; /* wall; 0: never */
    char error[EDGE_MODERATION_WHY + 1];
    mesh_buf scratch;
} edge_moderation;

typedef enum edge_verdict_kind {
    EDGE_VERDICT_NONE, /* the hook has none */
    EDGE_VERDICT_ALLOW,
    EDGE_VERDICT_CHANGE,
    EDGE_VERDICT_REFUSE
} edge_verdict_kind;
typedef struct edge_verdict { /* borrowed for the call */
    edge_verdict_kind kind;
    const char *text; /* NONE: why not; CHANGE: the text instead; REFUSE: the reason, for the client; may be empty */
} edge_verdict;

void edge_moderation_init(edge_core *core);
void edge_moderation_fini(edge_core *core); /* there must be no session */
/* A send, a change, a chat_edit or a chat_create is ready for the mesh. Have it sent there, now or later, or answer
 * with an error. */
void edge_moderation_ask(const edge_ctx *ctx, Mesh__Msg *msg);
void edge_moderation_forget(edge_core *core, edge_session *s);                      /* drop what is held of s */
mesh_ms edge_moderation_turn(const mesh_turn *turn, edge_core *core);               /* returns the next deadline */
void edge_moderation_print(const edge_core *core, const char *node, mesh_buf *out); /* the last error, as a metric */

/* ---- the shell's side ---- */
/* The next message to ask about; false: there is none now. *msg_p is borrowed until the next call on core. */
bool edge_moderation_next(edge_core *core, uint64_t *ticket_p, const Mesh__Msg **msg_p);
void edge_moderation_answered(edge_core *core, uint64_t ticket, const edge_verdict *verdict, mesh_time now,
                              mesh_out *out);

#endif
