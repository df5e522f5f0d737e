/* Applies RetentionSet and RetentionApply. */
#include "store/apply/retention_period.h"

#include <inttypes.h>

#include "mesh/base/num.h"
#include "mesh/msg/retention_kind.h"
#include "mesh/os/log.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"
#include "store/apply/retention/retention_clock.h"
#include "store/apply/retention/retention_rules.h"
#include "store/apply/retention/trusted_time.h"
#include "store/kv/row.h"

#define MESSAGES MESH__RETENTION_KIND__RETENTION_MESSAGES
#define FILES MESH__RETENTION_KIND__RETENTION_FILES

static Mesh__RetentionPeriod in_force(uint32_t days)
{
    Mesh__RetentionPeriod period = MESH__RETENTION_PERIOD__INIT;
    period.days = days;
    return period;
}

/* Returns NULL if the row is missing or unreadable. */
static const Mesh__RetentionPeriod *find(store_fsm *fsm, mesh_arena *arena, Mesh__RetentionKind kind)
{
    store_key key;
    store_key_retention_period(&key, kind);
    return store_row_load(fsm, &key, &mesh__retention_period__descriptor, arena);
}

static Mesh__RetentionPeriod load(store_fsm *fsm, mesh_arena *arena, Mesh__RetentionKind kind)
{
    const Mesh__RetentionPeriod *row = find(fsm, arena, kind);
    return row != NULL ? *row : in_force(0);
}

static void save(store_fsm *fsm, Mesh__RetentionKind kind, Mesh__RetentionPeriod period)
{
    store_key key;
    store_key_retention_period(&key, kind);
    store_rows_pack(fsm->rows, &key, &period, STORE_ROW_ENTRY);
}

/* ---- proposals ---- */

/* After a shutdown, the retention clock is behind until its next tick. That step must not count as waiting. */
static uint64_t start_of_wait(const store_fsm *fsm)
{
    const uint64_t now_ms = store_retention_clock_now(fsm);
    return mesh_min(mesh_max(fsm->stamp, now_ms), now_ms + STORE_RETENTION_CLOCK_JUMP_MS);
}

bool store_retention_period_is_outdated(const store_fsm *fsm, const Mesh__RetentionPeriod *period, uint32_t days)
{
    if (period->pending_days == 0) {
        return days != period->days;
    }
    return days != period->pending_days || store_retention_clock_now(fsm) >= period->from_ms;
}

static Mesh__RetentionPeriod propose(store_fsm *fsm, Mesh__RetentionKind kind, uint32_t days)
{
    Mesh__RetentionPeriod period = load(fsm, fsm->arena, kind);
    if (!store_retention_period_is_outdated(fsm, &period, days)) {
        return period;
    }
    const bool is_shorter = days != 0 && (period.days == 0 || days < period.days);
    if (is_shorter && days != period.pending_days) {
        period.pending_days = days;
        period.from_ms = start_of_wait(fsm) + STORE_RETENTION_RULES_GRACE_MS;
        mesh_log(MESH_WARN, "retention_shortened", "shard=%u setting=%s days=%" PRIu32 " was=%" PRIu32 " next=%s",
                 fsm->shard, mesh_retention_kind_setting(kind), days, period.days,
                 "older data is deleted in three days; if that is a mistake, correct the setting and restart");
    } else {
        period = in_force(days);
    }
    save(fsm, kind, period);
    return period;
}

bool store_retention_period_starts_with(const store_fsm *fsm, uint32_t ring_level)
{
    return ring_level >= STORE_GROUP_LEVEL_V2 && mesh_ring_level(fsm->ring) < STORE_GROUP_LEVEL_V2;
}

static bool has_slots(const store_fsm *fsm)
{
    for (unsigned slot = 0; slot < MESH_SLOTS; slot++) {
        if (mesh_ring_shard(fsm->ring, (mesh_slot)slot) == fsm->shard) {
            return true;
        }
    }
    return false;
}

void store_retention_period_set(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    if (msg->retention_set->is_first && has_slots(fsm)) {
        save(fsm, MESSAGES, in_force(msg->retention_set->days));
    } else {
        (void)propose(fsm, MESSAGES, msg->retention_set->days);
    }
}

Mesh__RetentionPeriod *store_retention_period_propose_files(store_fsm *fsm, uint32_t days)
{
    if (fsm->level < STORE_GROUP_LEVEL_V2) {
        return NULL;
    }
    Mesh__RetentionPeriod *period = mesh_arena_alloc(fsm->arena, sizeof *period);
    if (find(fsm, fsm->arena, FILES) == NULL) {
        *period = in_force(days);
        save(fsm, FILES, *period);
    } else {
        *period = propose(fsm, FILES, days);
    }
    return period;
}

/* ---- the operator's command ---- */

bool store_retention_period_validate_apply(const Mesh__Msg *msg)
{
    return msg->retention_apply->days != 0;
}

void store_retention_period_apply(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__RetentionApply *ask = msg->retention_apply;
    const Mesh__RetentionPeriod period = load(fsm, fsm->arena, ask->kind);
    if (ask->days != (period.pending_days != 0 ? period.pending_days : period.days)) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_CONFLICT);
        return;
    }
    save(fsm, ask->kind, in_force(ask->days));
    store_entry_respond_done(fsm->arena, answer);
}

/* ---- reads ---- */

Mesh__RetentionPeriod store_retention_period_of_messages(store_fsm *fsm, mesh_arena *arena)
{
    if (fsm->level < STORE_GROUP_LEVEL_V2) {
        return in_force((uint32_t)mesh_conf_int(fsm->conf, "store.keep_days"));
    }
    return load(fsm, arena, MESSAGES);
}

Mesh__RetentionPeriod store_retention_period_read(store_kv *kv, Mesh__RetentionKind kind)
{
    store_key key;
    mesh_buf value = { 0 };
    const Mesh__RetentionPeriod *row;
    Mesh__RetentionPeriod period = in_force(0);
    mesh_arena *arena = mesh_arena_new();
    store_key_retention_period(&key, kind);
    if (store_row_get(kv, &key, &mesh__retention_period__descriptor, arena, &value, &row) == MESH_OK) {
        period.days = row->days;
        period.pending_days = row->pending_days;
        period.from_ms = row->from_ms;
    }
    mesh_arena_destroy(&arena);
    mesh_buf_fini(&value);
    return period;
}

void store_retention_period_cancel_pending(store_kv *kv, store_kv_batch *batch)
{
    for (Mesh__RetentionKind kind = MESSAGES; kind < MESH_RETENTION_KINDS; kind++) {
        const Mesh__RetentionPeriod stored = store_retention_period_read(kv, kind), kept = in_force(stored.days);
        if (stored.pending_days != 0) {
            store_key key;
            mesh_buf value = { 0 };
            store_key_retention_period(&key, kind);
            mesh_wire_pack(&kept, &value);
            store_kv_batch_put(batch, store_key_slice(&key), mesh_buf_slice(&value));
            mesh_buf_fini(&value);
        }
    }
}
