/* Continues the search's walk through the index, without reading any entry. */
#include "store/apply/read/search_ahead.h"

#include "store/apply/cold/cold_cache.h"
#include "store/apply/cold/cold_index.h"
#include "store/apply/read/read.h"

/* To advance, a read needs a pack, a block and the block of a quote. If the others displaced them from the smallest
 * cache, its retry would miss again. */
_Static_assert(STORE_COLD_MISS_AHEAD + 3 <= STORE_COLD_CACHE_MIN_BLOCKS, "the cache holds all that a search fetches");

typedef struct plan {
    store_fsm *fsm;
    const store_chat *chat;
    size_t limit;
    size_t blocks;     /* including those that are cached already */
    uint64_t previous; /* a block from before feature level 13 overlaps two blocks of the index */
} plan;

static void add(plan *p, uint64_t first_seq, bool is_cached)
{
    store_cold_miss *miss = &p->fsm->cold_miss;
    if (first_seq == p->previous || first_seq == miss->first_seq || p->blocks == p->limit) {
        return;
    }
    p->previous = first_seq;
    p->blocks++;
    if (!is_cached) {
        miss->ahead[miss->n_ahead++] = first_seq;
    }
}

static void add_blocks(plan *p, store_span seqs)
{
    while (seqs.to >= seqs.from && p->blocks < p->limit) {
        const Store__ColdBlockRow *row = store_cold_index_nearest(p->fsm, p->chat, seqs.to, false);
        if (row == NULL || row->last_seq < seqs.from) {
            return;
        }
        add(p, row->first_seq, store_cold_cache_get(p->fsm->cold_cache, row) != NULL);
        seqs.to = row->first_seq - 1;
    }
}

void store_search_ahead_plan(store_search_skipper *skipper, store_span seqs, size_t limit)
{
    plan p = { .fsm = skipper->fsm, .chat = skipper->chat, .limit = limit };
    uint64_t seq = seqs.to, pack = skipper->pack.first;
    for (size_t tests = 0; seq >= seqs.from && p.blocks < limit && tests < STORE_SEARCH_BLOCKS; tests++) {
        uint64_t first_seq = store_search_index_block_of(seq);
        const store_search_verdict verdict = store_search_skipper_test(skipper, first_seq);
        if (skipper->pack.first != pack) {
            pack = skipper->pack.first;
            add(&p, pack, verdict != STORE_SEARCH_NEEDS_PACK);
        }
        if (verdict == STORE_SEARCH_NEEDS_PACK) {
            first_seq = skipper->pack.seqs.from;
        } else if (verdict == STORE_SEARCH_MAY_MATCH) {
            add_blocks(&p, (store_span){ first_seq, seq });
        }
        seq = first_seq - 1;
    }
}
