/* Applies the log entries of cold storage, which moves old chat entries from LevelDB to a directory or a bucket.
 *
 * - An entry is either local or in one cold block, never both.
 * - Applying a log entry never reads the cold store or the block cache. A ColdRecall carries the block itself.
 * - A cold entry never changes. A write that needs one fails with FAULT_COLD (store/apply/cold/cold_miss.h), the leader
 *   recalls the block, and the retry finds the entry local.
 * - A block's key is stored only in the log and in the index. A recall removes it from both through the purge
 *   (store/core/purge.h), so text that is deleted afterwards cannot be recovered from the cold store.
 *
 * The key of a ColdOffload or ColdRecall is its chat. None of these messages has a response. */
#ifndef STORE_APPLY_COLD_H
#define STORE_APPLY_COLD_H

#include "store/apply/model/fsm_state.h"
#include "store/apply/validate.h"

#define STORE_COLD_SEGMENT_NAME_MAX 64

/* An offload or recall of the current log entry. fsm->entry.cold_ops lists them in log order. */
typedef struct store_cold_op {
    struct store_cold_op *next;
    const Mesh__Msg *msg;
    bool applied; /* false if it was outdated; set by store_apply_cold_settle */
} store_cold_op;

store_fsm_handler store_apply_cold_block; /* queues a ColdOffload or ColdRecall */
store_fsm_handler store_apply_cold_sweep;
store_field_validator store_apply_cold_validate_offload, store_apply_cold_validate_recall,
    store_apply_cold_validate_sweep;
uint32_t store_apply_cold_offload_level(const Mesh__Msg *msg);
uint32_t store_apply_cold_sweep_level(const Mesh__Msg *msg);

/* Runs the queued operations. Call it after everything else in the log entry that reads chat entries, because a lookup
 * in the index does not see the writes of the current log entry. */
void store_apply_cold_settle(store_fsm *fsm);

#endif
