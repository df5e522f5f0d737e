/* The durable queue of webhook events that are pending for the application's backend (docs/guides/webhooks.md).
 *
 * A chat's own entries serve as the queue. Each webhook needs only one cursor row per chat, holding the first seq that
 * the webhook has not received. The row is created at the first entry of a kind that the webhook subscribes to, and
 * deleted when the webhook has caught up. A webhook that is down for days costs one row per active chat and misses
 * nothing. The cursor row is:
 *   'H' chat, webhook -> mesh.HookNews without a kind
 *
 * Only a webhook that subscribes to `versions` also has copies of entries (store/apply/webhooks/webhook_versions.h).
 *
 * Events that are not chat entries have their own rows, which sort after the cursor row: read positions (one per
 * member, with the latest value), reports, open streams, and messages that were not delivered in time.
 *
 * The leader builds jobs from these rows (store/webhooks/webhooks.h) and assigns them to push nodes, which call the
 * backend. When the backend accepts a job's events, the leader logs a HookDone. If the HookDone is lost, the same
 * events are sent again, so delivery is at least once and in order per chat.
 *
 * The set of webhooks affects how log entries are applied, so it is also stored in the log and in a row (Hooks, table
 * 'G'). The leader logs a new Hooks entry whenever the webhooks in its config differ from the stored set. Without
 * webhooks, none of these rows or log entries exist. */
#ifndef STORE_WEBHOOK_QUEUE_H
#define STORE_WEBHOOK_QUEUE_H

#include "store/apply/model/fsm_state.h"

#define STORE_WEBHOOK_QUEUE_EVENTS 100          /* maximum events per job */
#define STORE_WEBHOOK_QUEUE_BYTES (256u * 1024) /* bytes of entries per job; a larger entry is sent alone */
#define STORE_WEBHOOK_QUEUE_SCAN 1000           /* maximum entries examined per job */
#define STORE_WEBHOOK_QUEUE_MEMBERS 50          /* maximum length of a job's member list; a longer list is omitted */
/* Maximum rows deleted by one HookDone. Danger: this value affects how log entries are applied. */
#define STORE_WEBHOOK_QUEUE_DELETE_ROWS 1000

/* Kinds of bookkeeping rows for store/apply/chat/webhook_undelivered.c. They are not events, and sort after all values
 * of HookKind. */

/* A row of this kind marks where the next check for undelivered messages starts. It holds the chat's oldest unchecked
 * message and the time at which that message was stored. */
#define STORE_WEBHOOK_QUEUE_DUE 0xf0u
/* A row of this kind prevents duplicate `undelivered` events. It exists once such an event was queued for a user. */
#define STORE_WEBHOOK_QUEUE_REPORTED 0xf1u

/* Hook.ok_ms, the stored time of a webhook's last successful request, is updated at most once in this interval. Danger:
 * this value affects how log entries are applied. */
#define STORE_WEBHOOK_QUEUE_OK_MS (60 * 1000)

/* A chat for which the current log entry queued a webhook event. Allocated in fsm->arena. */
typedef struct store_webhook_pending {
    struct store_webhook_pending *next;
    const char *hook, *chat;
    const char *user; /* who caused the event; may be "" */
} store_webhook_pending;

mesh_err store_webhook_queue_load(store_fsm *fsm); /* Errors: MESH_CORRUPT. */
/* Queue an event for the webhooks that subscribe to it. store_webhook_queue_entry handles chat entries, and
 * store_webhook_queue_event handles reads, reports and subscribers who join or leave.
 * `report` is NULL except for HOOK_REPORTED. */
void store_webhook_queue_entry(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *entry);
void store_webhook_queue_event(store_fsm *fsm, const store_chat *chat, Mesh__HookKind kind, const char *user,
                               uint64_t seq, const Mesh__Report *report);
/* Like store_webhook_queue_event, for an event that lacks only its time. */
void store_webhook_queue_put(store_fsm *fsm, const store_chat *chat, Mesh__HookNews row);
/* Queues a `stream` event for the piece that the caller adds to `message` next. The row holds offsets, and no text. */
void store_webhook_queue_piece(store_fsm *fsm, const store_chat *chat, const Mesh__Entry *message);

/* Returns the webhook that subscribes to `undelivered` events, or NULL. */
const store_webhook *store_webhook_queue_undelivered(const store_fsm *fsm);
/* Returns true if a message stored at ts_ms is old enough (hook->undelivered_s) to be reported as undelivered. */
bool store_webhook_queue_is_due(const store_webhook *hook, uint64_t ts_ms, uint64_t now_ms);

/* Reads a queue row into the arena. *row_p is NULL if it does not exist. Errors: MESH_CORRUPT. */
mesh_err store_webhook_queue_row(store_fsm *fsm, const store_key *key, Mesh__HookNews **row_p);
/* Deletes a queue row, and hides it from later messages of this log entry. */
void store_webhook_queue_drop(store_fsm *fsm, const store_key *key);

/* Returns true if the webhook covers the chat and subscribes to this kind of entry. The webhook of a family leaves a
 * kind of event to any webhook that names the chat's tenant and subscribes to that kind. */
bool store_webhook_queue_wants(const store_fsm *fsm, const store_webhook *hook, const char *chat,
                               const Mesh__Entry *entry);
/* Returns true if the webhook may receive its copies of the chat's versions. A family's webhook still gets those from
 * before a tenant's own webhook took the event over. */
bool store_webhook_queue_reads_copies(const store_fsm *fsm, const store_webhook *hook, const char *chat);
/* Returns true if any webhook receives the chat's new versions. */
bool store_webhook_queue_has_versions(const store_fsm *fsm, const char *chat);
/* Returns true if the chat belongs to the webhook's tenant or family, or the webhook covers all tenants. */
bool store_webhook_queue_covers_chat(const store_webhook *hook, const char *chat);
/* Returns NULL if there is no webhook with this name. */
const store_webhook *store_webhook_queue_find(const store_fsm *fsm, const char *name);

/* Returns true if the event reports that a subscriber has joined or left a channel. */
bool store_webhook_queue_is_roster(const Mesh__HookNews *news);

/* Returns the seq of the message whose `undelivered` delay starts with this entry, or 0. A stream's starts at its end.
 */
uint64_t store_webhook_queue_awaited(const store_fsm *fsm, const Mesh__Entry *entry);
/* The same for a thread-only reply, which only its followers await. Always 0 without hook->undelivered_threads. */
uint64_t store_webhook_queue_awaited_reply(const store_webhook *hook, const Mesh__Entry *entry);

store_fsm_handler store_apply_webhooks;
store_fsm_handler store_apply_webhook_done;
/* Returns true if the entry shows that its sender has received the earlier ones. */
bool store_webhook_queue_is_receipt(const store_fsm *fsm, const Mesh__Entry *entry);

#endif
