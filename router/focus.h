/* router/focus.h: the chats that somebody has open, and the sessions that show them. Soft state: edges say it again.
 *
 * A focus counts only when the store has said that its user is a member. The answer holds for ROUTER_FOCUS_GOOD_MS.
 * When members are removed, or leave, the request passes by here: from then on their focus does not count, until the
 * store has answered the request, and then the question. */
#ifndef ROUTER_FOCUS_H
#define ROUTER_FOCUS_H

#include <sys/queue.h>

#include "mesh/table.h"
#include "router/state.h"

#define ROUTER_FOCUS_MAX 1000000    /* of all sessions; further ones are ignored */
#define ROUTER_FOCUS_ASKS_MAX 64    /* questions to stores at a time; the others wait */
#define ROUTER_FOCUS_GOOD_MS 300000 /* the store is asked again after this */
#define ROUTER_FOCUS_PAUSE_MS 1000  /* after a store could not answer */

typedef struct router_shown router_shown;
typedef struct router_focus router_focus;
TAILQ_HEAD(router_focus_list, router_focus);
TAILQ_HEAD(router_shown_list, router_shown);

typedef enum router_focus_ask {
    ROUTER_FOCUS_NONE,   /* the store's answer still holds, or a removal is on its way */
    ROUTER_FOCUS_QUEUED, /* to be asked */
    ROUTER_FOCUS_ASKED
} router_focus_ask;

struct router_focus { /* one session that shows one chat */
    struct {
        uint64_t session, chat; /* chat: the number of the shown chat */
    } key;
    router_shown *shown;
    mesh_peer edge;
    bool member; /* as far as is known */
    bool silent; /* a stranger's request is not answered: neither sees the other type */
    router_focus_ask ask;
    unsigned asked;                  /* ASKED: its place among the questions */
    mesh_ms until;                   /* member: ask again then */
    mesh_ms typing_until;            /* 0: not typing */
    uint64_t typing_told, read_told; /* the last version that the session was sent; 0: none */
    TAILQ_ENTRY(router_focus) of_chat;
    TAILQ_ENTRY(router_focus) due;    /* QUEUED: in the queue; NONE and member: in the order of `until` */
    TAILQ_ENTRY(router_focus) typing; /* while it types, in the order of typing_until */
    char user[];
};

struct router_shown { /* a chat that at least one session shows */
    uint64_t number;
    mesh_slot slot;
    struct router_focus_list focuses;
    size_t n_focuses;
    uint32_t members;                      /* of the chat, as last heard; 0: not known */
    uint64_t typing_version, read_version; /* rise with each change of what is shown; read_version 0: nothing yet */
    uint64_t read_seq;
    uint32_t read_count;
    bool changed; /* some session has not been sent the last version */
    TAILQ_ENTRY(router_shown) changes;
    char chat[];
};

typedef struct router_focuses { /* part of the core's state */
    mesh_table *shown, *focuses;
    uint64_t last_number;
    struct router_focus_list queue; /* to be asked about */
    struct router_focus_list good;  /* members, the next to be asked about first */
    struct router_focus_list typing;
    struct router_shown_list changes;
    struct {
        bool open;
        router_focus *focus; /* NULL: the answer is not wanted any more */
    } asks[ROUTER_FOCUS_ASKS_MAX];
    unsigned n_asks;
    mesh_ms pause_until;
    size_t *of_edge; /* by peer: how many focuses an edge has here */
} router_focuses;

router_focuses *router_focus_new(const mesh_conf *conf);
void router_focus_free(router_focuses **all_p);

/* ---- what edges say ---- */
void router_focus_take(router_core *core, mesh_peer from, const Mesh__Msg *msg);
void router_focus_edge_down(router_core *core, mesh_peer edge);
void router_focus_ring(router_core *core); /* forget the chats whose slot has left */

/* ---- who is a member: router/focus_check.c ---- */
/* The answer to question number `asked`. */
void router_focus_answer(const mesh_turn *turn, router_core *core, uint64_t asked, const Mesh__Msg *answer);
/* A request passes by. If it removes members, they are told nothing from now on, and the result is true: call
 * router_focus_edited when it is answered. */
bool router_focus_edit(router_core *core, const Mesh__Msg *msg);
void router_focus_edited(router_core *core, const char *chat);
mesh_ms router_focus_turn(const mesh_turn *turn, router_core *core); /* ask what is due; returns when to come again */
/* How many have read the last message of a chat. NULL: that is not known. */
void router_focus_read_by(router_core *core, const Mesh__ReadBy *read_by);

/* ---- shared with router/focus_check.c and router/hints.c ---- */
router_shown *router_focus_shown(const router_core *core, const char *chat); /* NULL: nobody shows it */
router_focus *router_focus_find(const router_core *core, const router_shown *shown, uint64_t session); /* NULL: no */
void router_focus_drop(router_core *core, router_focus *f);        /* and the chat with its last focus */
void router_focus_changed(router_core *core, router_shown *shown); /* somebody is to be sent something */
void router_focus_stop_typing(router_core *core, router_focus *f);
void router_focus_queue(router_core *core, router_focus *f); /* ask the store whether its user is a member */
void router_focus_hold(router_core *core, router_focus *f);  /* it does not count until the store has been asked */

#endif
