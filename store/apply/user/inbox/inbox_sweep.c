/* Runs two background tasks in bounded steps. One converts old-format inbox rows, which contain message text, to rows
 * that only reference the chat entry. The other removes erased users' names, expired text and the content of deleted
 * chats from this shard's copies of chat entries. */
#include "store/apply/user/inbox/inbox_sweep.h"

#include <string.h>

#include "mesh/os/log.h"
#include "mesh/version.h"
#include "store/apply/user/inbox/copy.h"
#include "store/apply/user/inbox/erase_names.h"
#include "store/apply/user/inbox/inbox_row.h"

/* ---- the conversion ---- */

static size_t convert_inbox_row(store_fsm *fsm, const store_key *key, mesh_slice value)
{
    mesh_arena_reset(fsm->row_arena);
    Mesh__Entry *entry = store_row_unpack(value, &mesh__entry__descriptor, fsm->row_arena);
    if (entry == NULL) {
        store_row_note_undecodable(store_kv_work(fsm->kv));
        fsm->error = MESH_CORRUPT;
        return 0;
    }
    bool legacy = !entry->reference;
    if ((!legacy && (entry->counted || !fsm->sweep.counting)) || store_inbox_row_is_blank(entry)) {
        return value.size;
    }
    if (store_inbox_row_expand(fsm, fsm->row_arena, STORE_ON_COLD_SKIP, &entry) == MESH_CORRUPT) {
        fsm->error = MESH_CORRUPT;
        return 0;
    }
    /* The legacy row contains message text, so purge its old value from disk now. If the message is deleted later, the
     * purge for that deletion covers only the chat's slot, not the slot of this inbox. */
    fsm->entry.needs_purge = fsm->entry.needs_purge || legacy;
    store_inbox_row_put(fsm, key, entry);
    return mesh_wire_size(entry);
}

static size_t delete_legacy_copy(store_fsm *fsm, const store_key *key, mesh_slice value)
{
    fsm->entry.needs_purge = true;
    store_rows_delete(fsm->rows, key);
    return value.size;
}

static size_t delete_unused_copy(store_fsm *fsm, const store_key *key, mesh_slice value)
{
    store_copy_release(fsm, (const char *)key->data + STORE_KEY_SLOT, store_key_number(store_key_slice(key)), 0);
    return value.size;
}

static const struct {
    char table;
    size_t (*visit)(store_fsm *fsm, const store_key *key, mesh_slice value); /* returns the bytes read */
} phases[STORE_SWEEP_DONE] = {
    [STORE_SWEEP_INBOXES] = { STORE_TABLE_INBOX, convert_inbox_row },
    [STORE_SWEEP_LEGACY_COPIES] = { STORE_TABLE_LEGACY_COPY, delete_legacy_copy },
    [STORE_SWEEP_UNUSED_COPIES] = { STORE_TABLE_COPY, delete_unused_copy },
};

/* Continues the current phase of the legacy row conversion. Each phase visits one table. At the end of that table,
 * advances to the next phase. */
static void run_phase(store_fsm *fsm, store_sweep_budget *left)
{
    store_sweep *sweep = &fsm->sweep;
    store_scan scan = store_scan_resume(fsm->kv, phases[sweep->phase].table, &sweep->next, left->rows);
    while (store_scan_next(&scan) && store_fsm_sweep_may_continue(fsm, left)) {
        store_key key;
        store_key_from(&key, scan.key);
        store_fsm_sweep_spend(left, phases[sweep->phase].visit(fsm, &key, scan.value));
        (void)store_fsm_sweep_skip(fsm);
    }
    if (store_fsm_close_scan(fsm, &scan)) {
        sweep->phase = (store_sweep_phase)(sweep->phase + 1);
    }
}

static void convert(store_fsm *fsm, store_sweep_budget *left)
{
    bool resumed = fsm->sweep.phase != STORE_SWEEP_INBOXES || fsm->sweep.next.size > 0;
    while (fsm->sweep.phase < STORE_SWEEP_DONE && store_fsm_sweep_may_continue(fsm, left)) {
        run_phase(fsm, left);
    }
    /* Log when the conversion of old-format inbox rows starts and ends, unless it finishes in a single step. */
    if (resumed == (fsm->sweep.phase == STORE_SWEEP_DONE)) {
        mesh_log(MESH_INFO, "inbox_conversion", "shard=%u state=%s", fsm->shard, resumed ? "finished" : "started");
    }
}

/* ---- steps ---- */

static void save(store_fsm *fsm)
{
    Store__SweepRow row = STORE__SWEEP_ROW__INIT;
    store_key key;
    row.phase = (uint32_t)fsm->sweep.phase;
    row.next = (ProtobufCBinaryData){ fsm->sweep.next.size, fsm->sweep.next.data };
    row.counting = fsm->sweep.counting;
    row.step_ms = fsm->sweep.step_ms;
    row.skips_bad_rows = fsm->sweep.skips_bad_rows;
    store_key_sweep(&key);
    store_rows_pack(fsm->rows, &key, &row, STORE_ROW_ONLY);
}

/* Returns true if the replicated state shows that the cluster has more than one shard. Danger: fsm->sharded cannot
 * be used here. It comes from the config, which differs between replicas while a shard is being added. */
static bool log_shows_other_shards(const store_fsm *fsm)
{
    bool other = fsm->shard != 0;
    for (mesh_slot slot = 0; slot < MESH_SLOTS && !other; slot++) {
        /* `online` means that this shard still serves the slot, but is already sending its rows to another shard. That
         * counts too, because the inbox rows that arrived there have already created copies of chat entries. */
        const store_slot *s = &fsm->slots[slot];
        other = s->state != STORE_SLOT_BY_MAP || s->online || mesh_ring_shard(fsm->ring, slot) != 0;
    }
    return other;
}

void store_inbox_sweep_settle(store_fsm *fsm)
{
    store_sweep *sweep = &fsm->sweep;
    bool may_differ = fsm->entry.ring_changed || fsm->entry.slots_changed || sweep->step_ms == 0;
    if (fsm->level >= STORE_GROUP_LEVEL_REFERENCES && !sweep->counting && may_differ && log_shows_other_shards(fsm)) {
        sweep->counting = true;
        sweep->phase = STORE_SWEEP_INBOXES;
        sweep->next.size = 0;
        save(fsm);
    }
}

bool store_inbox_sweep_pending(const store_fsm *fsm)
{
    const store_sweep *sweep = &fsm->sweep;
    /* Only the step that finds no job resets skips_bad_rows, so every replica must run that step. */
    const bool has_jobs = (sweep->has_name_jobs || sweep->skips_bad_rows) && !sweep->has_only_bad_jobs;
    return fsm->level >= STORE_GROUP_LEVEL_REFERENCES && (sweep->phase < STORE_SWEEP_DONE || has_jobs);
}

static bool has_leaving_slot(const store_fsm *fsm)
{
    for (mesh_slot slot = 0; slot < MESH_SLOTS; slot++) {
        if (fsm->slots[slot].state == STORE_SLOT_LEAVING || fsm->slots[slot].state == STORE_SLOT_DEPARTED) {
            return true;
        }
    }
    return false;
}

/* Returns true if a job has run. */
static bool run_jobs(store_fsm *fsm, store_sweep_budget *left)
{
    store_sweep *sweep = &fsm->sweep;
    const store_erase_names_outcome outcome = store_erase_names_step(fsm, left);
    sweep->has_only_bad_jobs = outcome == STORE_ERASE_NAMES_ONLY_BAD;
    if (outcome == STORE_ERASE_NAMES_NO_JOB) {
        sweep->has_name_jobs = false;
        if (sweep->skips_bad_rows && !has_leaving_slot(fsm)) {
            sweep->skips_bad_rows = false;
            save(fsm);
        }
    }
    return outcome == STORE_ERASE_NAMES_RAN;
}

/* Erased users' names are removed only after all old-format inbox rows are converted to references. An old row can
 * contain a name, so converting it later could restore a name that was already removed. */
void store_inbox_sweep_step(store_fsm *fsm)
{
    store_sweep *sweep = &fsm->sweep;
    store_sweep_budget left = { STORE_INBOX_SWEEP_ROWS, STORE_INBOX_SWEEP_BYTES };
    bool too_soon = fsm->stamp >= sweep->step_ms && fsm->stamp < sweep->step_ms + STORE_INBOX_SWEEP_MS;
    if (!store_inbox_sweep_pending(fsm) || too_soon) {
        return;
    }
    if (sweep->phase < STORE_SWEEP_DONE) {
        convert(fsm, &left);
    } else if (!run_jobs(fsm, &left)) {
        return;
    }
    sweep->step_ms = fsm->stamp;
    save(fsm);
}

/* ---- loading ---- */

mesh_err store_inbox_sweep_load(store_fsm *fsm)
{
    const Store__SweepRow *row;
    store_key key;
    store_key_sweep(&key);
    mesh_err err = store_row_get(fsm->kv, &key, &store__sweep_row__descriptor, fsm->arena, &fsm->scratch, &row);
    if (err == MESH_OK) {
        if (row->phase > STORE_SWEEP_DONE || row->next.len > STORE_KEY_MAX) {
            return MESH_CORRUPT;
        }
        fsm->sweep.phase = (store_sweep_phase)row->phase;
        fsm->sweep.counting = row->counting;
        fsm->sweep.step_ms = row->step_ms;
        fsm->sweep.skips_bad_rows = row->skips_bad_rows;
        store_key_from(&fsm->sweep.next, (mesh_slice){ row->next.data, row->next.len });
    }
    store_key_erase_names(&key);
    err = err == MESH_OK || err == MESH_NOT_FOUND ? store_scan_any(fsm->kv, &key, &fsm->sweep.has_name_jobs) : err;
    store_key_copies(&key);
    return err == MESH_OK ? store_scan_any(fsm->kv, &key, &fsm->has_copies) : err;
}
