/* Replaces a row that cannot be decoded, from level 15 on. The handler never reads that row, so the result is the same
 * on a replica where it is intact.
 *
 * A derived row is rebuilt from the rows that it derives from. A message cannot be, so it becomes a deleted message
 * with the same seq. Removing it instead would reuse the seq of a chat's last message. */
#ifndef STORE_ROW_REPAIR_H
#define STORE_ROW_REPAIR_H

#include "store/apply/model/fsm_state.h"
#include "store/apply/validate.h"

#define STORE_ROW_REPAIR_SENDER "parley" /* of a replaced message, because its real sender is unknown */

bool store_row_repair_is_derived(mesh_slice key);
/* For the leader: builds the deleted message that replaces this one. Its time and its count of messages follow from its
 * readable neighbors. The result is allocated from arena. */
ProtobufCBinaryData store_row_repair_message(store_fsm *fsm, const char *chat, uint64_t seq, uint64_t now_ms,
                                             mesh_arena *arena);

store_field_validator store_row_repair_validate; /* msg->key is the row's chat or user */
store_fsm_handler store_row_repair_apply;
/* Call after the rows of a log entry are committed. A cached chat repeats parts of its last message. */
void store_row_repair_evict(store_fsm *fsm);

#endif
