/* store/webhooks/webhooks_state.h: what the files of store/webhooks/ share. */
#ifndef STORE_WEBHOOKS_STATE_H
#define STORE_WEBHOOKS_STATE_H

#include <sys/queue.h>

#include "mesh/rand.h"
#include "mesh/table.h"
#include "store/apply/common/webhook_queue.h"
#include "store/webhooks/webhooks.h"

#define STORE_HOOKS_WHY 100 /* bytes of an error that are kept */

typedef enum hook_state { HOOK_READY, HOOK_WAITS, HOOK_OUT, HOOK_TO_LOG, HOOK_LOGGED } hook_state;

typedef struct hook_chat {
    hook_state state;
    mesh_ms due;                 /* WAITS: ready again; OUT: no answer by then */
    mesh_peer node;              /* OUT */
    uint64_t corr;               /* OUT: of the job */
    unsigned failures;           /* in a row */
    mesh_ms failing_since;       /* wall: the first of these */
    mesh_buf done;               /* OUT, TO_LOG: the Msg for the log */
    size_t events;               /* OUT: in the job */
    TAILQ_ENTRY(hook_chat) link; /* one list for each state; LOGGED: none */
    char id[];
} hook_chat;
TAILQ_HEAD(hook_list, hook_chat);

typedef struct hook_queue {                     /* of one hook */
    char name[MESH_NODE_NAME_MAX + 1];          /* empty: there is no hook in this place */
    mesh_table *chats;                          /* by id; owns them */
    struct hook_list ready, waits, out, to_log; /* waits and out: by due, the earliest first */
    size_t n_out;
    unsigned failures;       /* in a row, of different chats or without any answer */
    mesh_ms paused_until;    /* mono */
    mesh_ms failing_since;   /* wall: the first failure since it took something; 0: none */
    mesh_ms ok_at, error_at; /* wall; 0: not in this leadership */
    mesh_ms answer_ms;       /* how long the backend takes, smoothed */
    char error[STORE_HOOKS_WHY + 1];
    /* webhooks_scan.c */
    bool sweeps, sweep_again;
    mesh_buf after; /* the last key that was looked at */
} hook_queue;

struct store_webhooks {
    store_fsm *fsm;
    uint64_t corr;
    mesh_rand rand;
    size_t turn; /* which push node is next */
    hook_queue queues[MESH_HOOKS_MAX];
    /* webhooks_scan.c: rows of hooks that are gone */
    bool cleans, cleaned; /* cleaned: this sweep has found some, and another one looks whether all are deleted */
    mesh_buf clean_after;
    mesh_buf gone; /* a Msg for the log */
    /* webhooks_undelivered.c */
    mesh_ms missed_at;                    /* look again then */
    mesh_buf missed_after;                /* as `after` */
    mesh_buf missed[STORE_WEBHOOKS_TURN]; /* Msgs for the log */
    size_t n_missed;
};

/* webhooks.c */
void store_webhooks_add(store_webhooks *h, hook_queue *q, const char *chat); /* it may be owed something */

/* webhooks_scan.c: returns the next deadline */
mesh_ms store_webhooks_scan_turn(store_webhooks *h, hook_queue *q, mesh_time now);
mesh_ms store_hooks_clean_turn(store_webhooks *h, mesh_time now);
/* The chat of a row's key, and its hook. Borrowed: NULs follow both. */
const char *store_hooks_chat_of(mesh_slice key, const char **hook_p);
unsigned store_hooks_kind_of(mesh_slice key); /* of news; 0: the row is of the chat's entries */
/* All rows from `after` on; empty: from the first. */
store_kv_iter *store_hooks_rows_after(const store_webhooks *h, const mesh_buf *after);
bool store_hooks_close_rows(store_webhooks *h, store_kv_iter **it_p); /* true: the iterator has come to the end */
void store_hooks_remember(mesh_buf *after, mesh_slice key);

/* webhooks_undelivered.c: the same */
mesh_ms store_webhooks_undelivered_turn(store_webhooks *h, mesh_time now);

#endif
