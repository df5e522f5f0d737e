/* Helpers for the stages of a visit. */
#include "store/cold/visit.h"

#include <stdio.h>

#include "mesh/base/num.h"
#include "mesh/os/log.h"
#include "store/apply/cold/cold_index.h"

#define SCAN_ROWS 64    /* per call of a stage, so that the pass can yield while the disk is slow */
#define ROWS_PER_UNIT 8 /* this many adjacent rows cost about as much as one lookup */

store_scan store_cold_visit_scan(store_cold_visit *v, char table)
{
    store_key prefix;
    store_key_slot_rows(&prefix, table, v->slot);
    store_scan scan = store_scan_prefix(v->cx->fsm->kv, &prefix);
    store_scan_from(&scan, store_key_slice(&v->cursor));
    return scan;
}

bool store_cold_visit_next(store_cold_visit *v, store_scan *scan)
{
    return store_scan_next(scan) && v->scanned++ < SCAN_ROWS;
}

bool store_cold_visit_close(store_cold_visit *v, store_scan *scan)
{
    v->rows -= v->scanned / ROWS_PER_UNIT;
    v->scanned = 0;
    store_key_from(&v->cursor, scan->key);
    return store_fsm_close_scan(v->cx->fsm, scan);
}

Store__ColdBlockRow *store_cold_visit_block(store_cold_visit *v, const store_scan *scan)
{
    Store__ColdBlockRow *block = store_cold_index_unpack(scan->value, v->cx->arena);
    if (block == NULL) {
        v->cx->fsm->error = MESH_CORRUPT;
    }
    return block;
}

void store_cold_visit_start(store_cold_visit *v, store_cold_job **job_p, store_cold_awaited awaited)
{
    v->request = store_cold_context_start(v->cx, job_p);
    v->awaited = awaited;
}

void store_cold_visit_probe(store_cold_visit *v)
{
    store_cold_job *job = store_cold_context_owner_job(v->cx, STORE_COLD_GET, MESH_OWNER_CLAIM);
    store_cold_visit_start(v, &job, STORE_COLD_PROBE);
}

bool store_cold_visit_may_read(store_cold_visit *v)
{
    const bool may_read = v->cx->now.mono >= mesh_later(v->cx->recall_at, v->task->read_at);
    if (!may_read) {
        v->rows = 0;
    }
    return may_read;
}

void store_cold_visit_read(store_cold_visit *v, store_cold_job **job_p)
{
    const uint64_t size = (*job_p)->size;
    store_cold_visit_start(v, job_p, STORE_COLD_MAY_FAIL);
    v->task->reads++;
    v->task->read_bytes += size;
    if (v->task->daily) {
        v->task->read_at =
            v->cx->now.mono + mesh_later(STORE_COLD_READ_MS, (mesh_ms)(1000 * size / STORE_COLD_READ_BYTES_PER_S));
    }
}

void store_cold_visit_note(store_cold_visit *v, const char *why)
{
    if (v->task->error[0] == '\0') {
        snprintf(v->task->error, sizeof v->task->error, "slot %u: %s", (unsigned)v->slot, why);
        mesh_log(MESH_WARN, "cold_pass_failed", "shard=%u slot=%u reason=%s", v->cx->fsm->shard, (unsigned)v->slot,
                 why);
    }
}

void store_cold_visit_fail(store_cold_visit *v, const char *why)
{
    v->failed = true;
    store_cold_visit_note(v, why);
}

void store_cold_visit_damaged(store_cold_visit *v, store_cold_segment *segment, const char *why)
{
    store_cold_damage_list *list = &v->task->damaged;
    if (segment->damaged) {
        return;
    }
    segment->damaged = true;
    store_cold_damage_found(v->cx, segment->name, STORE_COLD_WHOLE_SEGMENT, why);
    if (list->n < STORE_COLD_DAMAGED_MAX) {
        memcpy(list->names[list->n++], segment->name, sizeof segment->name);
    }
}

void store_cold_visit_count(store_cold_visit *v, uint64_t entries, uint64_t bytes)
{
    v->task->blocks++;
    v->task->entries += entries;
    v->task->bytes += bytes;
}

void store_cold_visit_checked(store_cold_visit *v, uint64_t entries, uint64_t bytes)
{
    if (v->task->op == MESH__COLD_OP__COLD_CHECK) {
        store_cold_visit_count(v, entries, bytes);
    }
}
