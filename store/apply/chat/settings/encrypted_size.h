/* The tenant's limit on the members of an encrypted group. Configs can differ, so the leader writes the limit into the
 * log entry, and a replica never reads its own. A group that exceeds a lowered limit keeps working, but cannot grow. */
#ifndef STORE_ENCRYPTED_SIZE_H
#define STORE_ENCRYPTED_SIZE_H

#include "store/apply/model/fsm_state.h"

/* Returns the value of Msg.encrypted_members for the log entry of this request. */
uint32_t store_encrypted_size_to_log(const store_fsm *fsm, const Mesh__Msg *msg);
/* Returns the limit that applies to a message from the log. */
uint32_t store_encrypted_size_limit(const store_fsm *fsm, const Mesh__Msg *msg);

#endif
