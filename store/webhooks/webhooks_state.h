/* The state and internal functions of the webhook scheduler. Private to store/webhooks/. */
#ifndef STORE_WEBHOOKS_STATE_H
#define STORE_WEBHOOKS_STATE_H

#include <sys/queue.h>

#include "mesh/base/rand.h"
#include "mesh/base/table.h"
#include "mesh/fairness/breaker.h"
#include "mesh/fairness/fair_queue.h"
#include "mesh/fairness/suspects.h"
#include "store/apply/webhooks/webhook_queue.h"
#include "store/webhooks/webhooks.h"

#define STORE_WEBHOOKS_ERROR_MAX 100 /* maximum length of a stored error text */
#define STORE_WEBHOOKS_SLOW_USERS 64
#define STORE_WEBHOOKS_SLOW_MS 1000
#define STORE_WEBHOOKS_EXPIRY_MS (10 * 60 * 1000) /* between two scans for expired copies */

/* A chat in HOOK_DUE has finished its backoff, and waits for a slot. */
typedef enum hook_state { HOOK_READY, HOOK_WAITS, HOOK_DUE, HOOK_OUT, HOOK_TO_LOG, HOOK_LOGGED } hook_state;

typedef struct hook_chat {
    hook_state state;
    mesh_ms due;           /* in state HOOK_WAITS: end of the backoff; in HOOK_OUT: response deadline */
    mesh_ms held_until;    /* in HOOK_WAITS: end of the delay that the backend has asked for */
    mesh_peer node;        /* in HOOK_OUT: the push node that has the job */
    uint64_t corr;         /* in HOOK_OUT: correlation ID of the job */
    unsigned failures;     /* consecutive failures */
    mesh_ms failing_since; /* wall-clock time of the first of the consecutive failures */
    mesh_buf done;         /* in HOOK_OUT and HOOK_TO_LOG: the serialized HookDone to write to the Raft log */
    size_t events;         /* in HOOK_OUT: number of events in the job */
    uint64_t user;         /* in HOOK_OUT: mesh_suspects_id of the user who caused the job's first event */
    size_t max_events;     /* batch size; a failure halves it and a success doubles it */
    bool truncated;        /* the backend has rejected the next event as too large, even on its own */
    mesh_fair_owner owner;
    uint64_t next_user;          /* owner.user after the current job; that of the user "" until a new event arrives */
    mesh_fair_item share, retry; /* in the queue's `shares` and `retries` */
    TAILQ_ENTRY(hook_chat) link; /* links the chat into the list for its state, if there is one */
    char id[];
} hook_chat;
TAILQ_HEAD(hook_list, hook_chat);

typedef struct hook_queue {              /* the state of one webhook */
    char name[MESH_NODE_NAME_MAX + 1];   /* empty if this queue is unused */
    mesh_table *chats;                   /* owns the chats, keyed by ID */
    struct hook_list waits, out, to_log; /* waits and out are sorted by `due` */
    mesh_fair_queue *shares;             /* all chats; the ready ones wait, and those with a job run */
    mesh_fair_queue *retries;            /* the chats in HOOK_DUE, which wait, and the running retries */
    mesh_breaker *breaker;
    uint64_t paused_tenant; /* whose failure has started the latest pause since the last success, or 0 */
    /* The users whose last request got no response within STORE_WEBHOOKS_SLOW_MS, indexed by mesh_suspects_id modulo
     * the size. */
    uint64_t slow_users[STORE_WEBHOOKS_SLOW_USERS];
    bool unreachable;        /* the last failed request did not reach the backend */
    mesh_ms failing_since;   /* wall time of the first failure since the last success; 0 if none */
    mesh_ms ok_at, error_at; /* last success and last failure (wall clock); 0 if none under this leader */
    mesh_ms answer_ms;       /* moving average of the backend's response time */
    char error[STORE_WEBHOOKS_ERROR_MAX + 1];
    /* State of the scan for pending events (webhooks_scan.c). scanning: a scan is running. rescan: a new scan is
     * due. */
    bool scanning, rescan;
    store_key cursor;   /* where the scan resumes */
    mesh_ms scanned_at; /* time of its last step */
} hook_queue;

struct store_webhooks {
    store_fsm *fsm;
    size_t concurrency; /* maximum jobs in flight per webhook */
    uint64_t corr;
    mesh_rand rand;
    size_t turn; /* round-robin position among the push nodes */
    hook_queue queues[MESH_HOOKS_MAX];
    /* The next fields belong to the scan that deletes the rows of removed webhooks (webhooks_scan.c). */
    /* cleaning: a cleanup scan is running. cleaned: it found rows, so another scan must follow. */
    bool cleaning, cleaned;
    char dropped[MESH_HOOKS_MAX][MESH_NODE_NAME_MAX + 1]; /* the webhooks that this cleanup has warned about */
    size_t n_dropped;
    mesh_ms drop_at; /* when the rows may be deleted; 0 until a scan finds one */
    store_key clean_cursor;
    mesh_buf cleanup_msg; /* a packed Msg for the Raft log that deletes a removed webhook's events */
    /* the scan for expired copies (webhooks_scan.c) */
    mesh_ms expiry_at; /* time of its next step */
    store_key expiry_cursor;
    mesh_buf expiry_msg; /* a packed Msg for the Raft log */
    /* the scan for undelivered messages (webhooks_undelivered.c) */
    mesh_ms missed_at; /* time of the next scan */
    store_key missed_cursor;
    /* serialized Msgs for the Raft log, one per chat whose messages must be checked for delivery */
    mesh_buf undelivered[STORE_WEBHOOKS_TURN];
    size_t n_undelivered;
};

/* webhooks.c */
/* Queues a chat that may have pending events. `user` has caused the newest one, or is "". */
void store_webhooks_add(hook_queue *q, const char *chat, const char *user);

/* These three functions in webhooks_scan.c continue the scan for pending events, the cleanup of removed webhooks, and
 * the scan for expired copies. They return the next deadline. */
mesh_ms store_webhooks_scan_turn(store_webhooks *h, hook_queue *q, mesh_time now);
mesh_ms store_webhooks_clean_turn(store_webhooks *h, mesh_time now);
mesh_ms store_webhooks_expiry_turn(store_webhooks *h, mesh_time now);
/* Returns the chat ID in a row's key and sets *hook_p to the webhook name. Both are NUL-terminated strings inside the
 * key. */
const char *store_webhooks_chat_of(mesh_slice key, const char **hook_p);
/* Returns the kind of event in a queue row's key, or 0 for the row that holds the webhook's cursor in the chat. */
unsigned store_webhooks_kind_of(mesh_slice key);

/* Continues the scan for undelivered messages (webhooks_undelivered.c). Returns the next deadline. */
mesh_ms store_webhooks_undelivered_turn(store_webhooks *h, mesh_time now);

#endif
