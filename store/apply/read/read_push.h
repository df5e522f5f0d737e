/* Builds push notification jobs and answers queries about past notifications. Runs on the leader, never while a Raft
 * log entry is being applied. store/apply/user/push.h describes when a device is notified. */
#ifndef STORE_READ_PUSH_H
#define STORE_READ_PUSH_H

#include "store/apply/model/fsm_state.h"

/* The result of searching a user's inbox below the STORE_PUSH_ENTRIES newest rows. It starts zeroed. The search moves
 * upward, so a backlog that is kept between jobs reads each row once, however long a notification is deferred. */
typedef struct store_push_backlog {
    uint64_t era;
    uint64_t upto;  /* the inbox position that the search has reached */
    uint64_t *rows; /* positions of messages that warranted a notification, descending; each job checks them again */
    size_t n_rows;
} store_push_backlog;

void store_read_push_backlog_fini(store_push_backlog *backlog);

/* Searches up to STORE_PUSH_ENTRIES more rows. Sets *done_p if the search has reached the rows that a job reads itself.
 * Until then, the results of a job would move notified_upto past pending messages. Errors: MESH_CORRUPT. */
mesh_err store_read_push_search(store_fsm *fsm, mesh_arena *arena, const char *user, store_push_backlog *backlog,
                                bool *done_p);

/* The devices that a job covers. */
typedef enum store_read_push_scope {
    STORE_READ_PUSH_DUE,     /* those with a pending notification that is not deferred */
    STORE_READ_PUSH_PENDING, /* also those whose notification is deferred */
    STORE_READ_PUSH_TEST     /* all registered devices, even if nothing is pending */
} store_read_push_scope;

/* Builds the user's push job, which borrows from arena. If nothing is due, *job_p is NULL, and *later_ms is the time at
 * which a deferred notification becomes due (0 if there is none). Sets *saw_earlier if the user has seen all messages
 * that earlier notifications announced. Errors: MESH_CORRUPT. */
mesh_err store_read_push_job(store_fsm *fsm, mesh_arena *arena, const char *user, const store_push_backlog *backlog,
                             uint64_t now_ms, store_read_push_scope scope, Mesh__PushJob **job_p, uint64_t *later_ms,
                             bool *saw_earlier);

/* Call after store_read_push_job found nothing to send. That function rereads the inbox back to the last position that
 * was handled for each device (notified_upto), which gets slower as the inbox grows. If a device is far behind, this
 * function fills `log` with a message that moves notified_upto to the end of the inbox. The caller must write the
 * message to the Raft log. Returns false if no device is far behind. */
bool store_read_push_idle(store_fsm *fsm, mesh_arena *arena, const char *user, uint64_t now_ms, Mesh__PushFates *log);

/* A quick check for pending notifications. It may give false positives, but never false negatives. Errors:
 * MESH_CORRUPT. */
mesh_err store_read_push_may_be_pending(store_fsm *fsm, const char *user, bool *may);

/* Returns true if the ack changes nothing and need not be logged. Clients send such acks when they gain or lose
 * focus. */
bool store_read_push_ack_is_redundant(store_fsm *fsm, const Mesh__InboxAck *ack);

/* Sets *gone_p if the message of this inbox row was deleted or no longer exists. If the row holds only a reference to
 * the message, this reads the message itself to find out. Errors: MESH_CORRUPT. */
mesh_err store_read_push_is_deleted(store_fsm *fsm, const Mesh__Entry *row, bool *gone_p);

/* Serves a push_ask from an operator or the user: reports the user's registrations and notification results. */
void store_read_push_log(store_fsm *fsm, mesh_arena *arena, const Mesh__PushAsk *ask, uint64_t now_ms,
                         Mesh__Msg *answer);

store_fsm_reader store_read_push_ask; /* store_read_push_log, for a push_ask from a router */

#endif
