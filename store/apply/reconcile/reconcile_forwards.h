/* Repairs the index of forwards (store/apply/user/erasure/forwards.h) on a recovered shard. Level 17.
 *
 * Each forward of an author on that shard repeats its notice. No time limits the scan, because a notice can wait in an
 * outbox for any time before it arrives. The scan reads one small row for each forward, and no entry or cold block. */
#ifndef STORE_RECONCILE_FORWARDS_H
#define STORE_RECONCILE_FORWARDS_H

#include "store/apply/reconcile/selection.h"

store_selector store_reconcile_forwards_select;
store_item_handler store_reconcile_forwards_apply;

#endif
