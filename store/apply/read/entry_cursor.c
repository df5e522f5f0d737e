/* Merges a scan of a chat's entry rows with its cold blocks. */
#include "store/apply/read/entry_cursor.h"

#include "mesh/base/num.h"
#include "store/apply/cold/cold_cache.h"
#include "store/apply/cold/cold_index.h"

store_entry_cursor store_entry_cursor_open(store_fsm *fsm, const store_chat *chat)
{
    store_key prefix;
    store_key_entries(&prefix, chat->slot, chat->id);
    return (store_entry_cursor){ .fsm = fsm, .chat = chat, .scan = store_scan_prefix(fsm->kv, &prefix) };
}

mesh_err store_entry_cursor_status(const store_entry_cursor *cursor)
{
    return cursor->fsm->error != MESH_OK ? MESH_CORRUPT : store_scan_status(&cursor->scan);
}

mesh_err store_entry_cursor_close(store_entry_cursor *cursor, mesh_err err)
{
    return store_scan_close(&cursor->scan, err == MESH_OK ? store_entry_cursor_status(cursor) : err);
}

static uint64_t seek_local(store_entry_cursor *cursor, uint64_t seq, bool up)
{
    store_scan *scan = &cursor->scan;
    if (scan->valid && store_key_number(scan->key) == (up ? seq - 1 : seq + 1)) {
        up ? store_scan_next(scan) : store_scan_prev(scan);
    } else {
        store_key key;
        store_key_entry(&key, cursor->chat->slot, cursor->chat->id, seq);
        (up ? store_scan_seek : store_scan_seek_back)(scan, store_key_slice(&key));
    }
    cursor->value = scan->value;
    cursor->uncached = false;
    return scan->valid ? store_key_number(scan->key) : 0;
}

static uint64_t seek_in_block(store_entry_cursor *cursor, uint64_t seq)
{
    cursor->uncached = cursor->cached == NULL;
    cursor->value = (mesh_slice){ 0 };
    if (!cursor->uncached) {
        cursor->value = store_cold_block_entry(cursor->cached, seq - cursor->block.from);
    }
    store_work_count(store_kv_work(cursor->fsm->kv), STORE_WORK_STEP, cursor->value.size);
    return seq;
}

static uint64_t enter_block(store_entry_cursor *cursor, const Store__ColdBlockRow *row, uint64_t seq)
{
    cursor->block = (store_span){ row->first_seq, row->last_seq };
    cursor->cached = store_cold_cache_get(cursor->fsm->cold_cache, row);
    return seek_in_block(cursor, mesh_min(mesh_max(seq, row->first_seq), row->last_seq));
}

static bool contains(store_span span, uint64_t seq)
{
    return seq != 0 && span.from <= seq && seq <= span.to;
}

/* Returns the block that contains seq, or NULL. A run of local entries costs only one lookup. */
static const Store__ColdBlockRow *find_block(store_entry_cursor *cursor, uint64_t seq, bool up)
{
    if (seq > cursor->chat->cold_seq || contains(cursor->local, seq)) {
        return NULL;
    }
    const Store__ColdBlockRow *row = store_cold_index_nearest(cursor->fsm, cursor->chat, seq, up);
    if (row != NULL && contains((store_span){ row->first_seq, row->last_seq }, seq)) {
        return row;
    }
    if (up) {
        cursor->local = (store_span){ seq, row != NULL ? row->first_seq - 1 : UINT64_MAX };
    } else {
        cursor->local = (store_span){ row != NULL ? row->last_seq + 1 : 1, seq };
    }
    return NULL;
}

uint64_t store_entry_cursor_seek(store_entry_cursor *cursor, uint64_t seq, bool up)
{
    const store_chat *chat = cursor->chat;
    if (contains(cursor->block, seq)) {
        return seek_in_block(cursor, seq);
    }
    /* Try the index first. Scanning for an offloaded row would step over the tombstones of all its neighbors. */
    const Store__ColdBlockRow *row = find_block(cursor, seq, up);
    if (row != NULL) {
        return enter_block(cursor, row, seq);
    }
    uint64_t local = seek_local(cursor, seq, up);
    row = local != seq ? store_cold_index_nearest(cursor->fsm, chat, seq, up) : NULL;
    bool nearer = row != NULL && (local == 0 || (up ? row->first_seq < local : row->last_seq > local));
    return nearer ? enter_block(cursor, row, seq) : local;
}
