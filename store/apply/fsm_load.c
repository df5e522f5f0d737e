/* Creates the state machine and loads the shard's state from its rows when the database is opened. */
#include "store/apply/model/fsm_state.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/msg/tenant_table.h"
#include "mesh/version.h"
#include "store/apply/chat/erase_chat.h"
#include "store/apply/cold/cold_cache.h"
#include "store/apply/fsm.h"
#include "store/apply/model/cache_limits.h"
#include "store/apply/notice_dispatch.h"
#include "store/apply/reconcile/reconciliation.h"
#include "store/apply/retention/trusted_time.h"
#include "store/apply/slot_journal.h"
#include "store/apply/slot_rows.h"
#include "store/apply/tenant/tenant_index.h"
#include "store/apply/tenant/tenant_rows.h"
#include "store/apply/user/inbox/inbox_sweep.h"
#include "store/apply/user/unread/totals.h"
#include "store/apply/webhooks/webhook_queue.h"

/* Loads the `applied` row, and rejects data whose feature level is higher than this version supports. Danger: without
 * this check, this version would lose the fields that it does not know whenever it rewrites a row. */
static mesh_err load_applied(store_fsm *fsm, char *why, size_t why_size)
{
    store_key key;
    store_key_applied(&key);
    const Store__AppliedRow *applied;
    mesh_err err = store_row_get(fsm->kv, &key, &store__applied_row__descriptor, fsm->arena, &fsm->scratch, &applied);
    if (err == MESH_OK) {
        fsm->applied = applied->index;
        fsm->term = applied->term;
        fsm->last_id = applied->last_id;
        fsm->level = applied->level;
        fsm->trusted_time = store_trusted_time_load(applied);
        fsm->purge_index = applied->purge_index;
        fsm->retention_clock = (store_retention_clock){ applied->retention_clock_ms, applied->untrusted_since_ms };
    }
    if (fsm->level > STORE_GROUP_LEVEL) {
        snprintf(why, why_size,
                 "a later version wrote its log (level %u, this one knows up to %u); downgrade is not possible",
                 (unsigned)fsm->level, (unsigned)STORE_GROUP_LEVEL);
        return MESH_UNSUPPORTED;
    }
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

static mesh_err load_shard(store_fsm *fsm, char *why, size_t why_size)
{
    store_key key;
    store_key_shard(&key);
    const Store__ShardRow *shard;
    mesh_err err = store_row_get(fsm->kv, &key, &store__shard_row__descriptor, fsm->arena, &fsm->scratch, &shard);
    if (err != MESH_OK) {
        return err == MESH_NOT_FOUND ? MESH_OK : err;
    }
    const char *cluster = mesh_conf_str(fsm->conf, "cluster.name");
    if (strcmp(shard->cluster, cluster) != 0) {
        snprintf(why, why_size, "the data belongs to cluster \"%s\", not \"%s\"", shard->cluster, cluster);
        return MESH_CONFLICT;
    }
    fsm->era = shard->era;
    fsm->restored_generation = shard->restored_generation;
    return MESH_OK;
}

static mesh_err load_generation(store_fsm *fsm)
{
    store_key key;
    store_key_generation(&key);
    const Mesh__Generation *row;
    mesh_err err = store_row_get(fsm->kv, &key, &mesh__generation__descriptor, fsm->arena, &fsm->scratch, &row);
    fsm->generation = mesh_generation_of(row);
    fsm->recovery = row != NULL ? row->recovery : STORE_RECOVERY(NONE);
    return err == MESH_OK || err == MESH_NOT_FOUND ? store_reconciliation_load(fsm) : err;
}

static mesh_err load_ring(store_fsm *fsm)
{
    store_key key;
    store_key_ring(&key);
    const Mesh__Ring *message;
    mesh_err err = store_row_get(fsm->kv, &key, &mesh__ring__descriptor, fsm->arena, &fsm->scratch, &message);
    if (err != MESH_OK) {
        return err == MESH_NOT_FOUND ? MESH_OK : err;
    }
    return mesh_ring_set(fsm->ring, message) == MESH_OK ? MESH_OK : MESH_CORRUPT;
}

static mesh_err load_fences(store_fsm *fsm)
{
    store_key prefix;
    store_key_fences(&prefix);
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    mesh_err err = MESH_OK;
    while (store_scan_next(&scan) && err == MESH_OK) {
        mesh_slice slot = store_key_rest(scan.key, &prefix);
        mesh_slice value = scan.value;
        unsigned n = slot.size == 2 ? (unsigned)slot.data[0] << 8 | slot.data[1] : MESH_SLOTS;
        if (n >= MESH_SLOTS || value.size != 8) {
            err = MESH_CORRUPT;
        } else {
            fsm->fences[n] = mesh_get_u64be(value.data);
            fsm->fence_max = fsm->fences[n] > fsm->fence_max ? fsm->fences[n] : fsm->fence_max;
        }
    }
    return store_scan_close(&scan, err);
}

mesh_err store_fsm_new(const mesh_conf *conf, uint32_t shard, store_kv *kv, mesh_stats *stats, store_fsm **fsm_p,
                       char *why, size_t why_size)
{
    store_fsm *fsm = mesh_alloc(sizeof *fsm);
    fsm->conf = conf;
    fsm->hash_key = mesh_conf_hash_key(conf);
    fsm->kv = kv;
    fsm->stats = stats;
    fsm->shard = shard;
    store__trusted_time__init(&fsm->trusted_time);
    fsm->durable = "disk";
    fsm->apply_notice = store_notice_dispatch;
    fsm->postpone_notice = store_erase_chat_postpone;
    fsm->rows = store_rows_new(kv, fsm->hash_key, 0);
    fsm->chats = store_chats_new(kv, fsm->hash_key, 0);
    fsm->users = store_users_new(kv, fsm->hash_key, 0);
    store_cache_limits_set(fsm, 0);
    store_rows_watch(fsm->rows, store_totals_before_write, fsm);
    fsm->ring = mesh_ring_new(conf);
    fsm->tenant_table = mesh_tenant_table_new(fsm->hash_key);
    fsm->slots = mesh_alloc(MESH_SLOTS * sizeof *fsm->slots);
    fsm->sharded = mesh_conf_shards(conf) > 1;
    fsm->arena = mesh_arena_new();
    fsm->row_arena = mesh_arena_new();
    fsm->ban_arena = mesh_arena_new();
    fsm->copy_arena = mesh_arena_new();
    fsm->cold_arena = mesh_arena_new();
    fsm->cold_cache = store_cold_cache_new(fsm->hash_key);
    fsm->pending = mesh_alloc((STORE_ENTRY_OUTBOX_ITEMS + STORE_ENTRY_NOTICE_ITEMS) * sizeof *fsm->pending);

    snprintf(why, why_size, "a row of the shard does not read back");
    mesh_err err = load_shard(fsm, why, why_size);
    if (err == MESH_OK) {
        err = load_applied(fsm, why, why_size);
    }
    if (err == MESH_OK) {
        err = load_generation(fsm);
    }
    if (err == MESH_OK) {
        err = load_ring(fsm);
    }
    if (err == MESH_OK) {
        err = store_tenant_rows_load(fsm->kv, fsm->tenant_table);
    }
    if (err == MESH_OK) {
        err = load_fences(fsm);
    }
    if (err == MESH_OK) {
        err = store_slot_load(fsm);
        store_slot_journal_resume(fsm);
    }
    if (err == MESH_OK) {
        err = store_webhook_queue_load(fsm);
    }
    if (err == MESH_OK) {
        err = store_inbox_sweep_load(fsm);
    }
    if (err == MESH_OK) {
        err = store_tenant_index_load(fsm);
    }
    if (err != MESH_OK) {
        store_fsm_destroy(&fsm);
        return err;
    }
    *fsm_p = fsm;
    return MESH_OK;
}

void store_fsm_destroy(store_fsm **fsm_p)
{
    store_fsm *fsm = *fsm_p;
    if (fsm == NULL) {
        return;
    }
    store_rows_destroy(&fsm->rows);
    store_chats_destroy(&fsm->chats);
    store_users_destroy(&fsm->users);
    mesh_ring_destroy(&fsm->ring);
    mesh_tenant_table_destroy(&fsm->tenant_table);
    mesh_arena_destroy(&fsm->arena);
    mesh_arena_destroy(&fsm->row_arena);
    mesh_arena_destroy(&fsm->ban_arena);
    mesh_arena_destroy(&fsm->copy_arena);
    mesh_arena_destroy(&fsm->cold_arena);
    store_cold_cache_destroy(&fsm->cold_cache);
    mesh_buf_fini(&fsm->journal);
    mesh_buf_fini(&fsm->scratch);
    for (size_t i = 0; i < MESH_SLOTS; i++) {
        mesh_buf_fini(&fsm->slots[i].after);
    }
    free(fsm->slots);
    free(fsm->moved);
    free(fsm->pending);
    free(fsm->notices);
    free(fsm);
    *fsm_p = NULL;
}
