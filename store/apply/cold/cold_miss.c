/* Records and clears fsm->cold_miss. */
#include "store/apply/cold/cold_miss.h"

#include <inttypes.h>
#include <stdio.h>

#include "mesh/os/log.h"
#include "store/apply/cold/cold_cache.h"
#include "store/apply/cold/cold_index.h"

void store_cold_miss_record(store_fsm *fsm, const char *chat, uint64_t first_seq, store_on_cold on_cold)
{
    fsm->cold_misses++;
    if (on_cold != STORE_ON_COLD_SKIP && !store_cold_miss_is_pending(fsm)) {
        fsm->cold_miss = (store_cold_miss){ .first_seq = first_seq, .handled = on_cold == STORE_ON_COLD_END_PAGE };
        (void)snprintf(fsm->cold_miss.chat, sizeof fsm->cold_miss.chat, "%s", chat);
    }
}

bool store_cold_miss_require(store_fsm *fsm, const char *chat, uint64_t seq)
{
    const Store__ColdBlockRow *row = store_cold_index_find(fsm, chat, seq);
    if (row != NULL) {
        store_cold_miss_record(fsm, chat, row->first_seq, STORE_ON_COLD_FAIL);
    }
    return row != NULL;
}

bool store_cold_miss_lookup(store_fsm *fsm, const char *chat, uint64_t seq, store_on_cold on_cold, mesh_slice *value)
{
    const Store__ColdBlockRow *row = store_cold_index_find(fsm, chat, seq);
    if (row == NULL) {
        return false;
    }
    const Store__ColdBlock *block = fsm->message.cold_readable ? store_cold_cache_get(fsm->cold_cache, row) : NULL;
    if (block == NULL) {
        store_cold_miss_record(fsm, chat, row->first_seq, on_cold);
        return false;
    }
    *value = store_cold_block_entry(block, seq - row->first_seq);
    store_work_count(store_kv_work(fsm->kv), STORE_WORK_STEP, value->size);
    return true;
}

bool store_cold_miss_is_pending(const store_fsm *fsm)
{
    return fsm->cold_miss.first_seq != 0 && !fsm->cold_miss.handled;
}

void store_cold_miss_clear(store_fsm *fsm)
{
    fsm->cold_miss.first_seq = 0;
    fsm->cold_miss.n_ahead = 0;
}

void store_cold_miss_expect_none(store_fsm *fsm)
{
    if (store_cold_miss_is_pending(fsm) && fsm->cold_unhandled++ == 0) {
        mesh_log(MESH_ERROR, "cold_miss_ignored", "shard=%u chat=%s seq=%" PRIu64 " reason=%s next=%s", fsm->shard,
                 fsm->cold_miss.chat, fsm->cold_miss.first_seq, "a write treated an entry in cold storage as missing",
                 "report this as a bug; it is logged only once");
    }
    store_cold_miss_clear(fsm);
}
