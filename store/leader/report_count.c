/* Reads only keys, so a row that cannot be decoded still counts. */
#include "store/leader/report_count.h"

#include "store/apply/chat/reports.h"
#include "store/apply/model/metrics.h"

#define STEP_PAUSE_MS 10

void store_report_count_after_entry(store_report_count *c, const store_fsm_entry *entry)
{
    if (entry->reports_changed || entry->slots_changed) {
        c->is_current = false;
    }
}

/* A shard also has rows of a slot that is still arriving, or that has left. */
static bool is_counted(const store_fsm *fsm, mesh_slice key)
{
    if (key.size < STORE_KEY_SLOT + sizeof(uint64_t)) {
        return false;
    }
    const uint32_t slot = (uint32_t)key.data[1] << 8 | key.data[2];
    return slot < MESH_SLOTS && store_fsm_owns(fsm, (mesh_slot)slot) && store_reports_is_message_key(key);
}

static void step(store_report_count *c, store_fsm *fsm, mesh_time now)
{
    if (c->cursor.size == 0) {
        c->is_current = true;
        c->counted = 0;
    }
    store_pace pace = store_pace_begin(&fsm->pacing);
    store_scan scan = store_scan_resume(fsm->kv, STORE_TABLE_REPORT, &c->cursor, STORE_REPORT_COUNT_STEP_ROWS);
    while (store_scan_next(&scan) && store_pace_allows(&pace)) {
        c->counted += is_counted(fsm, scan.key) ? 1 : 0;
    }
    store_fsm_close_scan(fsm, &scan);
    if (c->cursor.size > 0) {
        c->next_step = now.mono + store_pace_pause_ms(&pace, STEP_PAUSE_MS);
    } else {
        mesh_stats_set(fsm->stats, STORE_M_OPEN_REPORTS, c->counted);
        c->next_step = now.mono + STORE_REPORT_COUNT_REST_MS;
    }
}

static bool has_work(const store_report_count *c)
{
    return !c->is_current || c->cursor.size > 0;
}

mesh_ms store_report_count_turn(store_report_count *c, store_fsm *fsm, mesh_time now)
{
    if (has_work(c) && now.mono >= c->next_step) {
        step(c, fsm, now);
    }
    return has_work(c) ? c->next_step : MESH_NEVER;
}
