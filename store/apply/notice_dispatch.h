/* Dispatches notices (store/apply/notice/notice.h) to the chat and user modules. */
#ifndef STORE_NOTICE_DISPATCH_H
#define STORE_NOTICE_DISPATCH_H

#include "store/apply/model/fsm_state.h"

/* Applies an update, such as a read receipt, to a user or chat on this shard. Modules in subfolders call this function
 * through fsm->apply_notice. */
void store_notice_dispatch(store_fsm *fsm, const Mesh__Marks *marks);

/* Runs at the end of a log entry. Applies the queued notices for this shard and moves the rest to fsm->pending. */
void store_notice_dispatch_settle(store_fsm *fsm);

#endif
