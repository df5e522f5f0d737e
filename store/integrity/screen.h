/* Decides which writes of a log entry the leader may log while it knows of bad rows. A write that needs one would halt
 * every replica that has the row (store/core/bad_rows.h).
 *
 * A suspect is a write that concerns the chat or user of a known bad row. The suspects of an entry share one trial
 * (store/integrity/dry_run.h). The writes are changed so that they need fewer rows, and only one that still fails is
 * refused:
 *
 *   Msg.notices_via_outbox   In every write. A notice can cause further ones, so any write could reach a bad row. Each
 *                            notice is now a delivery that names its recipient, as if that were on another shard.
 *   Msg.appends_via_outbox   In every suspect. A member's bad row then does not stop a group.
 *   Recipient.skipped        A delivery goes to the other recipients, and the sender's outbox repeats it for this one.
 *   ChannelPass.skipped      A channel notifies its other subscribers.
 *
 * The changes are in the log, so all replicas apply the same, whichever of them have the bad row. */
#ifndef STORE_SCREEN_H
#define STORE_SCREEN_H

#include "store/apply/model/fsm_state.h"
#include "store/integrity/findings.h"

typedef enum store_write_verdict {
    STORE_WRITE_UNSUSPECTED, /* log `msg` */
    STORE_WRITE_PASSED,      /* likewise, for a suspect */
    STORE_WRITE_REFUSED,     /* it needs a bad row */
    STORE_WRITE_POSTPONED    /* it passes alone, but not with the others; its sender must retry */
} store_write_verdict;

typedef struct store_screened_write {
    Mesh__Msg *msg;
    mesh_slice packed; /* the original encoding of msg */
    store_write_verdict verdict;
} store_screened_write;

/* Changes an entry's n writes, and sets their verdicts. `wall` is the entry's timestamp. All
 * earlier entries with suspects must have been applied. Changed messages borrow from arena. */
void store_screen_writes(store_fsm *fsm, store_findings *findings, store_screened_write *writes, size_t n, mesh_ms wall,
                         mesh_arena *arena);

#endif
