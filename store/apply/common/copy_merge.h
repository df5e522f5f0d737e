/* Combines what a shard learns about one message from several deliveries. The result does not depend on the order of
 * the deliveries, so a late or repeated delivery cannot bring back old text.
 *
 * A shard keeps each message as a copy, in the form that store_entry_resolve_row returns. The shard may also learn
 * about a message from another entry: a reply that quotes it, an edit or a deletion. The result is a partial copy,
 * which has the kind ENTRY_NONE. From the feature level STORE_GROUP_LEVEL_CHANNELS on, a partial copy has the `id` of
 * the entry that it was built from. Below that level its `id` is 0. */
#ifndef STORE_COPY_MERGE_H
#define STORE_COPY_MERGE_H

#include "store/apply/model/fsm_state.h"

/* Returns true for an edit, or for a deletion that applies to all members. */
bool store_copy_merge_is_change(const Mesh__Entry *entry);

/* Returns the seq of the entry's target, which is the message that it quotes, edits or deletes. Returns 0 if it has
 * none. */
uint64_t store_copy_merge_target_seq(const Mesh__Entry *entry);

/* Builds a partial copy of the message that `entry` quotes, edits or deletes. The caller must first fill in the quote
 * or the edited text of `entry` (store/apply/common/entry_resolve.h). The result borrows from `entry`. */
Mesh__Entry store_copy_merge_target(const Mesh__Entry *entry);

/* Merges `other` into `copy`, which then borrows from `other` and arena. Returns true if `copy` changed.
 * - A deletion wins over any text, and a later edit (edited_seq) wins over an earlier one.
 * - For the same edit, the more complete text wins. A reply quotes only the start of the text, and a delivery may omit
 *   the text.
 * - A sender's name that was removed stays removed.
 * - Entries with different IDs are different messages, and the later one wins. They can have the same seq because
 *   salvaging a damaged database can lose entries, whose seqs are then reused.
 * From the feature level STORE_GROUP_LEVEL_CHANNELS on:
 * - A mention that an erasure removed stays removed.
 * - A partial copy is discarded if its ID is lower than the complete copy's ID. It describes an earlier message that
 *   had the same seq and was lost in a salvage.
 * From STORE_GROUP_LEVEL_OPERATIONS on, edited_ms orders two edits if both have it, and edited_seq breaks a tie. */
bool store_copy_merge(mesh_arena *arena, Mesh__Entry *copy, const Mesh__Entry *other, uint32_t level);

#endif
