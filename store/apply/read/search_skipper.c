/* Keeps one scan open, because a search tests adjacent blocks. */
#include "store/apply/read/search_skipper.h"

#include "store/apply/read/search_criteria.h"

store_search_skipper store_search_skipper_open(store_fsm *fsm, const store_chat *chat, const store_search_text *search,
                                               const Mesh__SearchCriteria *criteria)
{
    store_key prefix;
    store_key_search_filters(&prefix, chat->slot, chat->id);
    store_search_skipper skipper = {
        .fsm = fsm, .chat = chat, .format = store_search_filter_format(), .scan = store_scan_prefix(fsm->kv, &prefix)
    };
    skipper.criteria = store_search_criteria_use_index(criteria) ? criteria : NULL;
    store_search_filter_query_init(&skipper.query, search);
    return skipper;
}

mesh_err store_search_skipper_close(store_search_skipper *skipper, mesh_err err)
{
    return store_scan_close(&skipper->scan, err);
}

static const Store__SearchFilterRow *read_local(store_search_skipper *s, uint64_t first_seq)
{
    if (s->scan.valid && store_key_number(s->scan.key) == first_seq + STORE_SEARCH_INDEX_ENTRIES) {
        store_scan_prev(&s->scan);
    } else {
        store_key key;
        store_key_search_filter(&key, s->chat->slot, s->chat->id, first_seq);
        store_scan_seek_back(&s->scan, store_key_slice(&key));
    }
    /* The scan has counted the row's size, but only a few of its bytes are tested. It costs as much as a lookup. */
    store_work *work = store_kv_work(s->fsm->kv);
    work->done = work->done - s->scan.value.size / STORE_WORK_BYTES + STORE_WORK_STEP;
    if (!s->scan.valid || store_key_number(s->scan.key) != first_seq) {
        return NULL;
    }
    mesh_arena_reset(s->fsm->row_arena);
    return store_scan_unpack(&s->scan, &store__search_filter_row__descriptor, s->fsm->row_arena);
}

store_search_verdict store_search_skipper_test(store_search_skipper *s, uint64_t first_seq)
{
    if (!store_search_index_covers(s->chat, first_seq) || (s->query.n_keys == 0 && s->criteria == NULL)) {
        return STORE_SEARCH_MAY_MATCH;
    }
    /* Try the pack first. Scanning for a packed row would step over the tombstones of all its neighbors. */
    const bool is_packed = store_cold_pack_enter(&s->pack, s->fsm, s->chat, first_seq);
    if (is_packed && s->pack.cached == NULL) {
        return STORE_SEARCH_NEEDS_PACK;
    }
    const Store__SearchFilterRow *row =
        is_packed ? store_cold_pack_filter(&s->pack, s->fsm, first_seq) : read_local(s, first_seq);
    if (row == NULL || row->bits.len == 0) {
        return STORE_SEARCH_MAY_MATCH;
    }
    const mesh_slice bits = { row->bits.data, row->bits.len };
    const bool is_excluded = store_search_criteria_exclude_block(s->fsm, s->criteria, first_seq, row) ||
                             (row->format == s->format && store_search_filter_excludes(&s->query, first_seq, bits));
    return is_excluded ? STORE_SEARCH_EXCLUDED : STORE_SEARCH_MAY_MATCH;
}
