/* store/apply/common/webhook_queue.h: what the app's backend is owed: the events that hooks of the config have asked
 * for (docs/hooks.md).
 *
 * A chat's entries are the queue: they are there anyway. So a hook is owed one row for each chat, with the seq from
 * which it has not been told: table 'H', chat, hook -> mesh.HookNews without a kind. The row comes with the first entry
 * that the hook wants, and goes when the hook has all. A hook that is dead for days costs no more than that one row for
 * each chat in use, and misses nothing.
 *
 * What is no entry of the chat has a row of its own behind that one: how far a member has read (one row for each, with
 * the last value), each report, and who has not got a message in time.
 *
 * The leader makes jobs of the rows (store/webhooks/webhooks.h) and gives them to push nodes, which call the backend.
 * What it has taken comes into the log as HookDone. If that is lost, the same events go out again: at least once, and
 * for each chat in order.
 *
 * Which hooks there are decides what a log entry does, so it stands in the log and in a row, too (Hooks, table 'G').
 * The leader writes that when its config has others. Without hooks there is no row, and no entry, of any of this. */
#ifndef STORE_WEBHOOK_QUEUE_H
#define STORE_WEBHOOK_QUEUE_H

#include "store/apply/model/fsm_state.h"

#define STORE_WEBHOOK_QUEUE_EVENTS 100          /* in one job */
#define STORE_WEBHOOK_QUEUE_BYTES (256u * 1024) /* of entries in one job; a longer one is alone */
#define STORE_WEBHOOK_QUEUE_LOOK 1000           /* entries that are looked at for one job */
#define STORE_WEBHOOK_QUEUE_MEMBERS 50          /* a job names the members of chats that have no more */
#define STORE_WEBHOOK_QUEUE_GONE 1000           /* rows that one HookDone deletes. Danger: as the next one */
/* Kinds of news rows that are no events, above all of enum HookKind (store/apply/chat/webhook_undelivered.c) */
#define STORE_WEBHOOK_QUEUE_DUE                                                                                        \
    0xf0u /* from which message on to look who has not got them, and since when it is there */
#define STORE_WEBHOOK_QUEUE_TOLD 0xf1u        /* the hook was told that this user has not got this message */
#define STORE_WEBHOOK_QUEUE_OK_MS (60 * 1000) /* Hook.ok_ms is this exact. Danger: it decides what a log entry does */

/* A chat that this log entry owes to a hook. In the arena of the fsm. */
typedef struct store_hooked {
    struct store_hooked *next;
    const char *hook, *chat;
} store_hooked;

MESH_MUST mesh_err store_webhook_queue_load(store_fsm *fsm); /* Errors: MESH_CORRUPT. */
/* Something has happened: owe it to the hooks that want it. */
void store_webhook_queue_entry(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry);
void store_webhook_queue_news(store_fsm *fsm, const store_chat *chat, Mesh__HookKind kind, const char *user,
                              uint64_t seq, const char *reason);

const store_webhook_queue *
store_webhook_queue_undelivered(const store_fsm *fsm); /* that is told of such; NULL: none is */
bool store_webhook_queue_is_due(const store_webhook_queue *hook, uint64_t ts_ms, uint64_t now_ms);

/* A row, in the arena; NULL: there is none. Errors: MESH_CORRUPT. */
MESH_MUST mesh_err store_webhook_queue_row(store_fsm *fsm, const store_key *key, Mesh__HookNews **row_p);
void store_webhook_queue_drop(store_fsm *fsm,
                              const store_key *key); /* delete it, also for what follows in this log entry */

bool store_webhook_queue_wants(const store_webhook_queue *hook, const Mesh__Entry *entry);
bool store_webhook_queue_may_know(const store_webhook_queue *hook,
                                  const char *chat); /* is the chat of the hook's tenant? */
const store_webhook_queue *store_webhook_queue_find(const store_fsm *fsm, const char *name); /* NULL: there is none */

/* Is this news to anybody? Old messages of another system, which count 0, are not. */
bool store_webhook_queue_is_new_message(const Mesh__Entry *entry);

store_fsm_handler store_apply_hooks;
store_fsm_handler store_apply_hook_done;

#endif
