/* Verifies, recalls or drops the blocks of selected segments. */
#include "store/cold/review.h"

#include <inttypes.h>

#include "mesh/base/num.h"
#include "store/apply/cold/cold_pack.h"
#include "store/apply/model/metrics.h"
#include "store/apply/retention/retention_clock.h"
#include "store/cold/segment.h"

/* ---- selecting segments ---- */

static bool needs_rewrite(const store_cold_context *cx, const store_cold_segment *segment)
{
    store_cold_segment_id id;
    uint64_t age_ms = cx->conf->rewrite_days * STORE_COLD_DAY_MS;
    return 2 * segment->live_bytes < segment->size ||
           (age_ms > 0 && segment->live_bytes < segment->size && store_cold_segment_parse(segment->name, &id) &&
            id.created_ms + age_ms <= store_retention_clock_now(cx->fsm));
}

static bool is_named(const store_cold_visit *v, const store_cold_segment *segment)
{
    return strcmp(segment->name, v->task->segment) == 0;
}

static bool is_recalled(const store_cold_visit *v, const store_cold_segment *segment)
{
    if (v->task->daily) {
        return segment->listed && (v->cx->conf->recall_all || needs_rewrite(v->cx, segment));
    }
    return v->task->op == MESH__COLD_OP__COLD_DROP && is_named(v, segment);
}

static bool is_selected(const store_cold_visit *v, const store_cold_segment *segment)
{
    if (segment == NULL || segment->blocks == 0) {
        return false;
    }
    bool may_be_repaired = segment->recorded && !segment->damaged;
    bool is_in_doubt = (v->verifies || may_be_repaired) && segment->verification != STORE_COLD_INTACT;
    return (segment->listed && is_in_doubt) || is_named(v, segment) || is_recalled(v, segment);
}

bool store_cold_review_is_needed(store_cold_visit *v)
{
    const store_cold_segment *segment = mesh_table_first(v->segments);
    while (segment != NULL && !is_selected(v, segment)) {
        segment = mesh_table_next(v->segments);
    }
    return segment != NULL;
}

/* ---- one block ---- */

static uint64_t entries_of(const Store__ColdBlockRow *block)
{
    return store_cold_block_entries(block->first_seq, block->last_seq);
}

static void on_intact(store_cold_visit *v, char *chat, const Store__ColdBlockRow *block)
{
    store_cold_visit_checked(v, entries_of(block), block->size);
    if (!is_recalled(v, v->current)) {
        return;
    }
    if (!v->cx->has_space) {
        store_cold_visit_fail(v, "the disk has too little free space to recall entries");
        return;
    }
    store_cold_context_recall(v->cx, chat, block, &v->result->data);
    mesh_stats_add(v->cx->fsm->stats, v->cx->conf->recall_all ? STORE_M_COLD_RECALLS_ALL : STORE_M_COLD_RECALLS_REWRITE,
                   1);
    v->changed = true;
}

/* Returns true if the failed read agrees with the listing. Otherwise the bytes may still exist, as in an archive. */
static bool is_lost(const store_cold_visit *v, const Store__ColdBlockRow *block)
{
    const store_cold_segment *segment = v->current;
    uint64_t rest = segment->size - mesh_min(segment->size, block->offset);
    return segment->listed ? v->failed_read->err == MESH_OK && v->failed_read->data.size == mesh_min(rest, block->size)
                           : v->failed_read->err == MESH_NOT_FOUND;
}

static void describe_loss(mesh_buf *lost, const char *chat, const Store__ColdBlockRow *block)
{
    const bool is_pack = store_cold_block_is_pack(block->first_seq);
    const store_span seqs = is_pack ? store_cold_pack_seqs(block->first_seq, block->last_seq)
                                    : (store_span){ block->first_seq, block->last_seq };
    if (lost->size < STORE_COLD_LOST_MAX) {
        mesh_buf_printf(lost, "%s seq %" PRIu64 " to %" PRIu64 "%s\n", chat, seqs.from, seqs.to,
                        is_pack ? " (only search filters, which are built again)" : "");
    }
}

static void on_unreadable(store_cold_visit *v, char *chat, const Store__ColdBlockRow *block)
{
    store_cold_task *task = v->task;
    bool named = is_named(v, v->current), lost = is_lost(v, block);
    if (named && lost && task->op == MESH__COLD_OP__COLD_DROP) {
        store_cold_context_recall(v->cx, chat, block, NULL);
        store_cold_visit_count(v, entries_of(block), block->size);
        v->changed = true;
        return;
    }
    store_cold_visit_damaged(v, v->current, store_cold_job_why(v->failed_read));
    if (named && lost) {
        task->lost_entries += entries_of(block);
        describe_loss(&task->lost, chat, block);
    } else if (named) {
        store_cold_visit_fail(v, store_cold_job_why(v->failed_read));
    } else if (!lost && task->op == MESH__COLD_OP__COLD_CHECK && task->segment[0] == '\0') {
        store_cold_visit_note(v, store_cold_job_why(v->failed_read));
    }
}

/* Handles a result for the block at the cursor. A block is unreadable only if it fails twice, and a probe succeeds
 * after each failure. */
static void receive(store_cold_visit *v)
{
    char *chat = mesh_arena_strdup(v->cx->arena, store_key_numbered_id(&v->cursor));
    uint64_t first_seq = store_key_number(store_key_slice(&v->cursor));
    const Store__ColdBlockRow *block = store_cold_context_block(v->cx, chat, first_seq);
    if (block == NULL) {
        /* a request has recalled it */
    } else if (v->awaited == STORE_COLD_PROBE) {
        on_unreadable(v, chat, block);
    } else if (v->result->err == MESH_OK &&
               store_cold_block_open(mesh_buf_slice(&v->result->data), block->key.data, &v->cx->plain)) {
        v->rows -= (long)(v->cx->plain.size / 1024);
        on_intact(v, chat, block);
    } else {
        store_cold_job_destroy(&v->failed_read);
        v->failed_read = v->result;
        v->result = NULL;
        v->failed_reads++;
        store_cold_visit_probe(v);
        return;
    }
    v->failed_reads = 0;
    store_key_cold_block(&v->cursor, v->slot, chat, first_seq + 1);
}

bool store_cold_review_step(store_cold_visit *v)
{
    if (v->result != NULL && (v->awaited != STORE_COLD_PROBE || v->failed_reads > 1)) {
        receive(v);
        return false;
    }
    if (!store_cold_visit_may_read(v)) {
        return false;
    }
    const Store__ColdBlockRow *block;
    store_scan scan = store_cold_visit_scan(v, STORE_TABLE_COLD_BLOCK);
    while (store_cold_visit_next(v, &scan) && (block = store_cold_visit_block(v, &scan)) != NULL) {
        v->current = mesh_table_get(v->segments, mesh_table_str(block->segment));
        if (is_selected(v, v->current)) {
            store_cold_job *job = store_cold_context_read_job(block);
            store_cold_visit_read(v, &job);
            break;
        }
    }
    return store_cold_visit_close(v, &scan);
}
