/* Selects the forwards whose authors are on a recovered shard, and repeats their notices. */
#include "store/apply/reconcile/reconcile_forwards.h"

#include "store/apply/user/erasure/forwards.h"

void store_reconcile_forwards_select(store_selection *s, const store_selected_row *row)
{
    const Mesh__Forwarded *origin = store_scan_try_unpack(row->scan, &mesh__forwarded__descriptor, s->arena);
    if (origin != NULL && mesh_qid_chat_valid(row->owner) && mesh_qid_valid(origin->sender) &&
        store_selection_concerns(s, origin->sender)) {
        store_selection_add(s, origin->sender, row->owner)->seq = store_key_number(row->scan->key);
    }
}

void store_reconcile_forwards_apply(store_fsm *fsm, const Mesh__ReconcileItem *item)
{
    store_key key;
    store_key_forward_origin(&key, mesh_id_slot(fsm->hash_key, item->chat), item->chat, item->seq);
    Mesh__Forwarded *origin;
    const mesh_err err = store_rows_read(fsm->rows, &key, &mesh__forwarded__descriptor, fsm->arena, &origin);
    if (err == MESH_OK) {
        store_forwards_notify(fsm, item->chat, item->seq, origin);
    } else if (err != MESH_NOT_FOUND) { /* the forward may have been deleted since the selection */
        fsm->error = MESH_CORRUPT;
    }
}
