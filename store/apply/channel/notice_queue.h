/* A channel's queue of subscribers who wait for a notice about the next post (table 'W'). A notification pass sends
 * these notices. A row in table 'N' marks the channel as needing a pass.
 *
 * The queue's elements are numbered, so a pass reads them by key and never iterates over deleted rows. A subscriber's
 * row holds the number of that subscriber's element. If a row is unreadable, these functions set fsm->error. */
#ifndef STORE_NOTICE_QUEUE_H
#define STORE_NOTICE_QUEUE_H

#include "store/apply/model/fsm_state.h"

/* Minimum time between the starts of two passes of a channel. Danger: this value affects how log entries are applied.
 * To change it, follow rule 6 in proto/README.md. */
#define STORE_NOTICE_PASS_EVERY_MS 10000

/* Returns the row that describes the queue, allocated in arena. A channel without this row has an empty queue. */
Store__NoticeQueueRow *store_notice_queue_get(store_fsm *fsm, mesh_arena *arena, mesh_slot slot, const char *chat);
void store_notice_queue_save(store_fsm *fsm, const store_chat *chat, const Store__NoticeQueueRow *queue);

/* Adds the subscriber to the end of the notice queue, unless the subscriber is already in it. The caller saves `queue`
 * and `subscriber`. */
void store_notice_queue_add(store_fsm *fsm, const store_chat *chat, Store__NoticeQueueRow *queue, const char *user,
                            Store__SubscriberRow *subscriber);
/* Removes the subscriber, if the subscriber is waiting. The caller saves the subscriber's row. */
void store_notice_queue_remove(store_fsm *fsm, const store_chat *chat, Store__SubscriberRow *subscriber);
/* Advances to the next element of the queue and returns its user. Returns NULL if that element was removed. The
 * caller removes the subscriber with store_notice_queue_remove, and saves the queue. */
const char *store_notice_queue_next(store_fsm *fsm, const store_chat *chat, Store__NoticeQueueRow *queue);

/* Returns true if the channel has notification work to do: a notification pass or a scan of all subscribers is running,
 * or a new or removed post requires another pass. */
bool store_notice_queue_is_due(const Store__NoticeQueueRow *queue);
/* Writes or deletes the channel's row in table 'N', according to store_notice_queue_is_due. */
void store_notice_queue_schedule(store_fsm *fsm, const store_chat *chat, const Store__NoticeQueueRow *queue);

#endif
