/* Combines what a shard learns about one message from several deliveries. The result does not depend on the order of
 * the deliveries, so a late or repeated delivery cannot bring back old text.
 *
 * A shard keeps each message as a copy, in the form that store_entry_resolve_row returns. The shard may also learn
 * about a message from another entry: a reply that quotes it, an edit or a deletion. The result is a partial copy,
 * which has the kind ENTRY_NONE. From the feature level STORE_GROUP_LEVEL_CHANNELS on, a partial copy has the `id` of
 * the entry that it was built from. Below that level its `id` is 0.
 *
 * Copies are merged by these rules:
 * 1. A deletion wins over any text.
 * 2. A later edit wins over an earlier one. Edits are ordered by their time, and by their `seq` if the times are equal.
 *    The chat's shard never gives an edit an earlier time than the previous edit of that message.
 * 3. A reply quotes the beginning of its target, and this quote is also merged into the target's copy. A quote of
 *    edited text carries the edit's `seq` but not its time, so only the `seq` values are compared.
 * 4. For the same version, the more complete text wins. For example, the message wins over a quote of it.
 * 5. A name or mention that was removed because its user was erased stays removed.
 *
 * After a salvage, a new entry can reuse the seq of a lost one. The higher ID then wins, also against a partial copy,
 * and inbox rows that still have the lost ID are returned without content.
 *
 * A salvage can also lose an edit but keep the edited message. Because the chat reuses the lost `seq` values, the next
 * edit of that message may get a lower `seq` than the lost edit. Edits are ordered by time first, so the new edit still
 * replaces the lost edit in the copies on other shards. */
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
