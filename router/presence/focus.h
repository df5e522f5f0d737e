/* Tracks focuses. A focus records that one session has one chat open, so that the session receives the chat's typing
 * indicators and read counts. The router does not persist focuses; the edges resend them.
 *
 * A focus becomes active only after the store confirms that its user is a member of the chat. The confirmation is
 * valid for ROUTER_FOCUS_VALID_MS. When the router forwards a request to remove members or to leave a chat, it
 * suspends the focuses of the affected users. They resume after the request has completed and membership has been
 * checked again. */
#ifndef ROUTER_FOCUS_H
#define ROUTER_FOCUS_H

#include <sys/queue.h>

#include "mesh/base/table.h"
#include "router/state/state.h"

#define ROUTER_FOCUS_MAX 1000000     /* maximum (session, open chat) pairs; further ones are ignored */
#define ROUTER_FOCUS_CHECKS_MAX 64   /* concurrent membership checks; the rest are queued */
#define ROUTER_FOCUS_VALID_MS 300000 /* membership is checked again after this time */
#define ROUTER_FOCUS_PAUSE_MS 1000   /* delay after a membership check fails */

typedef struct router_open_chat router_open_chat;
typedef struct router_focus router_focus;
TAILQ_HEAD(router_focus_list, router_focus);
TAILQ_HEAD(router_open_chat_list, router_open_chat);

typedef enum router_focus_check_state {
    /* No membership check is queued or running. Either membership is confirmed, or updates are suspended while a
     * request to remove the user from the chat is in flight. */
    ROUTER_FOCUS_NONE,
    ROUTER_FOCUS_QUEUED, /* waiting for a membership check */
    ROUTER_FOCUS_ASKED
} router_focus_check_state;

struct router_focus { /* one chat that is open in one session */
    struct {
        uint64_t session, chat; /* chat is router_open_chat.number */
    } key;
    router_open_chat *open_chat;
    mesh_peer edge;
    bool member; /* result of the last membership check */
    /* a stranger started the chat and the recipient has not accepted it, so typing indicators are not shared */
    bool silent;
    bool read_only; /* the user may not post, and so sees typing indicators but does not cause them */
    /* This record only holds a typing indicator that was set through the HTTP API. It has no session or edge, and
     * receives no updates. */
    bool sessionless;
    router_focus_check_state check_state;
    unsigned check_index; /* while ROUTER_FOCUS_ASKED: index into router_focuses.checks */
    mesh_ms until;        /* if `member` is set: when membership must be checked again */
    mesh_ms typing_until; /* 0 if not typing */
    /* The chat's typing_version and read_version as last sent to this session; 0 if none. */
    uint64_t typing_sent, read_sent;
    TAILQ_ENTRY(router_focus) of_chat;
    /* List node for router_focuses.queue (waiting for a membership check) or router_focuses.confirmed (check
     * passed). */
    TAILQ_ENTRY(router_focus) due;
    TAILQ_ENTRY(router_focus) typing; /* link in the list of typing sessions, ordered by typing_until */
    char user[];
};

struct router_open_chat { /* a chat that is open in at least one session */
    uint64_t number;
    mesh_slot slot;
    struct router_focus_list focuses;
    size_t n_focuses;
    uint64_t typing_version, read_version; /* incremented when typing or the read count changes */
    uint64_t read_seq;
    uint32_t read_count;
    /* True while the chat is in router_focuses.changes, because a session still needs its latest typing state or read
     * count. */
    bool changed;
    TAILQ_ENTRY(router_open_chat) changes;
    char chat[];
};

typedef struct router_focuses { /* tracks which sessions have which chats open; part of router_core */
    mesh_table *open_chats, *focuses;
    uint64_t last_number;
    struct router_focus_list queue;     /* each router_focus that is waiting for a membership check */
    struct router_focus_list confirmed; /* focuses with confirmed membership, ordered by the time of their next check */
    struct router_focus_list typing;
    struct router_open_chat_list changes;
    struct {
        bool open;
        router_focus *focus; /* the focus being checked; NULL if the response is no longer needed */
    } checks[ROUTER_FOCUS_CHECKS_MAX];
    unsigned n_checks;
    mesh_ms pause_until;
    size_t *of_edge; /* number of (session, open chat) pairs per edge, indexed by peer */
} router_focuses;

router_focuses *router_focus_new(const mesh_conf *conf);
void router_focus_free(router_focuses **all_p);

/* ---- events from edges ---- */
void router_focus_handle(router_core *core, mesh_peer from, const Mesh__Msg *msg);
void router_focus_edge_down(router_core *core, mesh_peer edge);
void router_focus_ring(router_core *core); /* Drops the chats whose slot has moved to another router. */

/* ---- membership checks: router/presence/focus_check.c ---- */
/* Handles a store's response to a membership check. `asked` is the check's index in router_focuses.checks, plus 1. */
void router_focus_on_response(const mesh_turn *turn, router_core *core, uint64_t asked, const Mesh__Msg *response);
/* Call for each request that is forwarded to a store. If the request removes members from a chat, stops sending the
 * chat's typing indicators and read counts to those members, and returns true. Also returns true for a request that
 * changes who may post. After a result of true, the caller must call router_focus_edited when the request completes. */
bool router_focus_edit(router_core *core, const Mesh__Msg *msg);
void router_focus_edited(router_core *core, const char *chat);
/* Sends the membership checks that are due. Returns when to call it again. */
mesh_ms router_focus_turn(const mesh_turn *turn, router_core *core);
/* Updates the read count of a chat's last message. Does nothing if read_by is NULL. */
void router_focus_read_by(router_core *core, const Mesh__ReadBy *read_by);

/* ---- shared with router/presence/focus_check.c and router/presence/hints.c ---- */
router_open_chat *router_focus_find_chat(const router_core *core, const char *chat); /* NULL if not open anywhere */
/* Returns the record that the session has this chat open, or NULL if there is none. */
router_focus *router_focus_find(const router_core *core, const router_open_chat *open_chat, uint64_t session);
/* Returns the record that holds the typing indicator of a user without a session, such as a bot that uses the HTTP API.
 * Creates the record if necessary, or returns NULL if there are already ROUTER_FOCUS_MAX records. Call this only right
 * after the store has confirmed that the user may type in the chat. That confirmation lasts ROUTER_FOCUS_VALID_MS, and
 * the record is then dropped without another check. */
router_focus *router_focus_sessionless(const mesh_turn *turn, router_core *core, char *chat, char *user);
/* Frees the focus. Also frees its chat if no other session has the chat open. */
void router_focus_drop(router_core *core, router_focus *f);
/* Queues the chat, so that its typing state and read count are sent to the sessions that have it open. */
void router_focus_changed(router_core *core, router_open_chat *open_chat);
void router_focus_stop_typing(router_core *core, router_focus *f);
void router_focus_queue(router_core *core, router_focus *f); /* queues a membership check */
/* Stops sending the chat's updates to this session until its membership has been checked again. */
void router_focus_suspend(router_core *core, router_focus *f);

#endif
