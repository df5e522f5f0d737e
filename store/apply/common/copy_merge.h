/* Combines what a shard learns about one message from several deliveries. The result does not depend on the order of
 * the deliveries, so a late or repeated delivery cannot bring back old text.
 *
 * A copy is a chat entry in its stored form (store_entry_resolve_row). A partial copy holds only what a quote, an edit
 * or a deletion says about the message, and has the kind ENTRY_NONE. From the feature level STORE_GROUP_LEVEL_CHANNELS
 * on, a partial copy has the `id` of that reply, edit or deletion. Below that level its `id` is 0. */
#ifndef STORE_COPY_MERGE_H
#define STORE_COPY_MERGE_H

#include "store/apply/model/fsm_state.h"

/* Returns true for an edit, or for a deletion that applies to all members. */
bool store_copy_merge_is_change(const Mesh__Entry *entry);

/* Returns the seq of the entry's target, which is the message that it quotes, edits or deletes. Returns 0 if it has
 * none. */
uint64_t store_copy_merge_target_seq(const Mesh__Entry *entry);

/* Builds a partial copy of the message that `entry` quotes, edits or deletes, from what `entry` says about it.
 * `entry` must have its references filled in (store/apply/common/entry_resolve.h). The result borrows from entry. */
Mesh__Entry store_copy_merge_target(const Mesh__Entry *entry);

/* Merges `other` into `copy`, which then borrows from `other` and arena. Returns true if `copy` changed.
 * - A deletion wins over any text, and a later edit (edited_seq) wins over an earlier one.
 * - For the same edit, the more complete text wins, because a quote is truncated and a delivery may withhold the text.
 * - A sender's name that was removed stays removed.
 * - Entries with different IDs are different messages, and the later one wins. They can have the same seq because
 *   salvaging a damaged database can lose entries, whose seqs are then reused.
 * From the feature level STORE_GROUP_LEVEL_CHANNELS on:
 * - A mention that an erasure removed stays removed.
 * - A partial copy with a lower ID than the message describes such a lost entry, and is discarded.
 * From STORE_GROUP_LEVEL_OPERATIONS on, edited_ms orders two edits if both have it, and edited_seq breaks a tie. */
bool store_copy_merge(mesh_arena *arena, Mesh__Entry *copy, const Mesh__Entry *other, uint32_t level);

#endif
