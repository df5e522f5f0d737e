/* Reads a reported message's photos and the conversation around it, and acts on its report, for the console. All need
 * an open report, so the console cannot read or change anything else. */
#ifndef CMD_REPORT_REVIEW_H
#define CMD_REPORT_REVIEW_H

#include "command/operator/user.h"
#include "mesh/base/buf.h"
#include "mesh/base/id.h"

#define CMD_REPORT_CONTEXT 5 /* messages on each side of the reported one */

/* The ID tells the message from another that has the same seq after a restore. */
typedef struct cmd_report_ref {
    char *chat;
    uint64_t seq, id;
} cmd_report_ref;

typedef enum cmd_review_result {
    CMD_REVIEW_OK,
    CMD_REVIEW_NO_REPORT,
    CMD_REVIEW_UNAVAILABLE,
    CMD_REVIEW_NO_PHOTO,
    CMD_REVIEW_NOT_BANNED,
    CMD_REVIEW_NOT_DELETED,
    CMD_REVIEW_NOT_CLOSED
} cmd_review_result;

/* Appends a JSON object. Its `messages` are the reported message and its neighbors in their current state. The list is
 * empty if the message has expired, or its chat was deleted.
 *
 * For a reply, `thread` has the message with the seq `root`, unless it has expired, and the reply with its neighbors in
 * the thread. `thread_gap` is true if it leaves out earlier replies. A reply that stays in its thread has no
 * `messages`. */
cmd_review_result cmd_report_review_context(cmd_user *u, const cmd_report_ref *ref, mesh_buf *out);
/* Appends the bytes of the reported message's attachment with this index. `data` is the data directory. */
cmd_review_result cmd_report_review_photo(cmd_user *u, const cmd_report_ref *ref, const char *data, size_t index,
                                          mesh_buf *out);
/* Bans the sender, deletes the message and closes the report, in this order, and stops at the first failure. Each step
 * can be repeated. */
cmd_review_result cmd_report_review_close(cmd_user *u, const cmd_report_ref *ref, bool bans, bool deletes);

#endif
