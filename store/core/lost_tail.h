/* Handles entries that may be missing from the end of the Raft log (STORE_KV_LOST_TAIL_KEY).
 *
 * An incomplete write at the end of the log has two possible causes, which look the same: a crash interrupted the
 * write, or the disk lost it after it was acknowledged. In the second case, new inbox entries would reuse positions
 * that devices have already seen, and the devices would skip the new entries.
 *
 * If the Raft group has other voters, this replica receives the lost log entries again from them. A sole voter cannot.
 * Instead it starts a new history ID (era) with its first log entry (Genesis.renew), and every device of the shard
 * resyncs. */
#ifndef STORE_LOST_TAIL_H
#define STORE_LOST_TAIL_H

#include "store/kv/kv.h"

bool store_lost_tail_noted(store_kv *kv);
/* Deletes STORE_KV_LOST_TAIL_KEY if that row exists. If the loss made this replica start a new history ID (era), call
 * this only after the new ID is queued for writing. The deletion must not reach the disk first. */
void store_lost_tail_clear(store_kv *kv);

#endif
