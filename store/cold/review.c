/* Checks, recalls or drops the blocks of selected segments. */
#include "store/cold/review.h"

#include "store/apply/cold/cold_block.h"
#include "store/apply/common/retention_clock.h"
#include "store/apply/model/metrics.h"
#include "store/cold/segment.h"

static bool needs_rewrite(const store_cold_context *cx, const store_cold_segment *segment)
{
    store_cold_segment_id id;
    uint64_t age_ms = cx->conf->rewrite_days * STORE_COLD_DAY_MS;
    return 2 * segment->live_bytes < segment->size ||
           (age_ms > 0 && segment->live_bytes < segment->size && store_cold_segment_parse(segment->name, &id) &&
            id.created_ms + age_ms <= store_retention_clock_now(cx->fsm));
}

static bool is_selected(const store_cold_visit *v, const store_cold_segment *segment)
{
    if (segment == NULL || segment->entries == 0) {
        return false;
    }
    if (v->task->daily) {
        return segment->listed && (v->cx->conf->recall_all || needs_rewrite(v->cx, segment));
    }
    return v->task->op == MESH__COLD_OP__COLD_CHECK || strcmp(segment->name, v->task->segment) == 0;
}

bool store_cold_review_is_needed(store_cold_visit *v)
{
    const store_cold_segment *segment = mesh_table_first(v->segments);
    while (segment != NULL && !is_selected(v, segment)) {
        segment = mesh_table_next(v->segments);
    }
    return segment != NULL;
}

static void recall(store_cold_visit *v, char *chat, const Store__ColdBlockRow *block)
{
    if (!v->cx->has_space) {
        store_cold_visit_fail(v, "the disk has too little free space to recall entries");
        return;
    }
    store_cold_context_recall(v->cx, chat, block, &v->result->data);
    mesh_stats_add(v->cx->fsm->stats, v->cx->conf->recall_all ? STORE_M_COLD_RECALLS_ALL : STORE_M_COLD_RECALLS_REWRITE,
                   1);
    v->changed = true;
}

/* Handles the block at the cursor, whose bytes have arrived, and moves the cursor past it. */
static void receive(store_cold_visit *v)
{
    char *chat = mesh_arena_strdup(v->cx->arena, store_key_numbered_id(&v->cursor));
    uint64_t first_seq = store_key_number(store_key_slice(&v->cursor));
    const Store__ColdBlockRow *block = store_cold_context_block(v->cx, chat, first_seq);
    store_key_cold_block(&v->cursor, v->slot, chat, first_seq + 1);
    if (block == NULL) {
        return; /* a request has recalled it */
    }
    uint64_t entries = block->last_seq - first_seq + 1;
    bool intact = store_cold_block_open(mesh_buf_slice(&v->result->data), block->key.data, &v->cx->plain);
    v->rows -= (long)(v->cx->plain.size / 1024);
    if (intact && v->task->op == MESH__COLD_OP__COLD_CHECK) {
        store_cold_visit_count(v, entries, block->size);
    } else if (intact) {
        recall(v, chat, block);
    } else if (v->task->op == MESH__COLD_OP__COLD_DROP) {
        store_cold_context_recall(v->cx, chat, block, NULL);
        store_cold_visit_count(v, entries, block->size);
        v->changed = true;
    } else {
        store_cold_visit_damaged(v, v->current);
    }
}

bool store_cold_review_step(store_cold_visit *v)
{
    if (v->result != NULL) {
        receive(v);
        return false;
    }
    if (v->cx->now.mono < v->cx->recall_at) {
        v->rows = 0;
        return false;
    }
    const Store__ColdBlockRow *block;
    store_scan scan = store_cold_visit_scan(v, STORE_TABLE_COLD_BLOCK);
    while (store_cold_visit_next(v, &scan) && (block = store_cold_visit_block(v, &scan)) != NULL) {
        v->current = mesh_table_get(v->segments, mesh_table_str(block->segment));
        if (is_selected(v, v->current)) {
            store_cold_job *job = store_cold_context_read_job(block);
            store_cold_visit_start(v, &job);
            break;
        }
    }
    return store_cold_visit_close(v, &scan);
}
