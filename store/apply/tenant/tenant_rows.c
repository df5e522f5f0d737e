/* Loads, reads and changes the shard's tenant table. */
#include "store/apply/tenant/tenant_rows.h"

#include "mesh/base/num.h"
#include "mesh/msg/tenant_table.h"
#include "store/apply/common/entry.h"
#include "store/kv/row.h"

static mesh_err load_bucket(store_kv *kv, mesh_tenant_table *table, uint32_t index, Mesh__TenantVersion *version)
{
    store_key key;
    Mesh__TenantBucket *bucket;
    mesh_buf value = { 0 };
    mesh_arena *arena = mesh_arena_new();
    store_key_tenant_bucket(&key, index);
    mesh_err err = store_row_get(kv, &key, &mesh__tenant_bucket__descriptor, arena, &value, &bucket);
    if (err == MESH_OK || err == MESH_NOT_FOUND) {
        Mesh__TenantDiff diff = MESH__TENANT_DIFF__INIT;
        diff.version = version;
        diff.buckets = &bucket;
        diff.n_buckets = err == MESH_OK ? 1 : 0;
        err = mesh_tenant_table_apply(table, &diff, NULL, NULL) == MESH_OK ? MESH_OK : MESH_CORRUPT;
    }
    mesh_arena_destroy(&arena);
    mesh_buf_fini(&value);
    return err;
}

mesh_err store_tenant_rows_load(store_kv *kv, mesh_tenant_table *table)
{
    store_key key;
    Mesh__TenantVersion *version;
    mesh_buf value = { 0 };
    mesh_arena *arena = mesh_arena_new();
    store_key_tenant_version(&key);
    mesh_err err = store_row_get(kv, &key, &mesh__tenant_version__descriptor, arena, &value, &version);
    for (uint32_t i = 0; i < MESH_TENANT_TABLE_BUCKETS && err == MESH_OK; i++) {
        err = load_bucket(kv, table, i, version);
    }
    mesh_arena_destroy(&arena);
    mesh_buf_fini(&value);
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

static void save_bucket(store_fsm *fsm, uint32_t index)
{
    store_key key;
    store_key_tenant_bucket(&key, index);
    mesh_arena_reset(fsm->row_arena);
    const Mesh__TenantBucket *bucket = mesh_tenant_table_bucket(fsm->tenant_table, index, fsm->row_arena);
    if (bucket->n_rows > 0) {
        store_rows_pack(fsm->rows, &key, bucket, STORE_ROW_ONLY);
    } else {
        store_rows_delete(fsm->rows, &key);
    }
}

static void save_version(store_fsm *fsm)
{
    store_key key;
    store_key_tenant_version(&key);
    store_rows_pack(fsm->rows, &key, mesh_tenant_table_version(fsm->tenant_table), STORE_ROW_ONLY);
}

bool store_tenant_rows_is_suspended(const store_fsm *fsm, const char *qid)
{
    return mesh_tenant_table_is_suspended(fsm->tenant_table, qid);
}

bool store_tenant_rows_is_erasing(const store_fsm *fsm, const char *qid)
{
    const mesh_tenant_row *row = mesh_tenant_table_get(fsm->tenant_table, qid);
    return row != NULL && row->erasing;
}

int64_t store_tenant_rows_policy(const store_fsm *fsm, const char *qid, mesh_tenant_limit policy)
{
    return mesh_tenant_table_policy(fsm->tenant_table, fsm->conf, qid, policy);
}

bool store_tenant_rows_validate_get(const Mesh__Msg *msg)
{
    return mesh_tenant_valid(msg->tenant_get->name);
}

bool store_tenant_rows_validate_set(const Mesh__Msg *msg)
{
    const Mesh__TenantSet *set = msg->tenant_set;
    return mesh_tenant_valid(set->name) && (set->plan[0] == '\0' || mesh_tenant_valid(set->plan)) &&
           (unsigned)set->suspended <= MESH__SWITCH__SWITCH_OFF && (unsigned)set->erasing <= MESH__SWITCH__SWITCH_OFF &&
           (unsigned)set->erased <= MESH__SWITCH__SWITCH_OFF;
}

bool store_tenant_rows_validate_diff(const Mesh__Msg *msg)
{
    return mesh_tenant_table_diff_valid(msg->tenant_diff);
}

static void respond(const store_fsm *fsm, mesh_arena *arena, const char *name, Mesh__Msg *answer)
{
    answer->body_case = MESH__MSG__BODY_TENANT_ROW;
    answer->tenant_row = mesh_tenant_table_row(fsm->tenant_table, name, arena);
}

void store_tenant_rows_get(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    respond(fsm, arena, msg->tenant_get->name, answer);
}

void store_tenant_rows_set(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    mesh_tenant_table *table = fsm->tenant_table;
    const uint64_t digest = mesh_tenant_table_digest(table);
    uint32_t index;
    if (fsm->shard != 0) {
        store_entry_respond_fault(fsm->arena, answer, FAULT_INVALID);
        return;
    }
    if (mesh_tenant_table_set(table, msg->tenant_set, &index) != MESH_OK) {
        store_entry_respond_detail(fsm->arena, answer, FAULT_INVALID, FAULT_DETAIL_TENANTS);
        return;
    }
    if (mesh_tenant_table_digest(table) != digest) {
        /* A plain counter could repeat a number after the end of the log was lost. */
        uint64_t number = mesh_max(mesh_tenant_table_version(table)->number + 1, fsm->stamp);
        mesh_tenant_table_set_version(table, mesh_ring_epoch(fsm->ring), number);
        save_bucket(fsm, index);
        save_version(fsm);
    }
    respond(fsm, fsm->arena, msg->tenant_set->name, answer);
}

void store_tenant_rows_apply_diff(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const Mesh__TenantDiff *diff = msg->tenant_diff;
    (void)answer;
    if (fsm->shard == 0 || mesh_tenant_table_apply(fsm->tenant_table, diff, NULL, NULL) != MESH_OK) {
        return;
    }
    for (size_t i = 0; i < diff->n_buckets; i++) {
        save_bucket(fsm, diff->buckets[i]->index);
    }
    save_version(fsm);
}
