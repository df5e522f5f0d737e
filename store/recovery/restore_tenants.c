/* Loads the tenant table of shard 0, adds the suspensions, and writes it to every shard. */
#include "store/recovery/restore_tenants.h"

#include <stdio.h>
#include <string.h>

#include "mesh/msg/tenant_table.h"
#include "store/apply/tenant/tenant_index.h"
#include "store/apply/tenant/tenant_rows.h"
#include "store/kv/scan.h"

static void suspend(mesh_tenant_table *table, const char *name, store_restore_suspension *suspension)
{
    const mesh_tenant_row *row = mesh_tenant_table_get(table, name);
    if (!mesh_tenant_valid(name) || (row != NULL && row->suspended)) {
        return;
    }
    uint32_t bucket;
    Mesh__TenantSet set = MESH__TENANT_SET__INIT;
    set.name = (char *)(uintptr_t)name;
    set.suspended = MESH__SWITCH__SWITCH_ON;
    if (mesh_tenant_table_set(table, &set, &bucket) == MESH_OK) {
        suspension->on_suspended(suspension->arg, name);
    } else {
        suspension->is_table_full = true;
    }
}

static void suspend_configured(mesh_tenant_table *table, const mesh_conf *conf, store_restore_suspension *suspension)
{
    char names[MESH_SETTING_MAX + 1];
    snprintf(names, sizeof names, "%s", mesh_conf_str(conf, "cluster.tenants"));
    for (char *rest = names, *name; (name = strsep(&rest, " ")) != NULL;) {
        suspend(table, name, suspension); /* ignores a family, which is no valid name */
    }
}

/* The tenant index may be incomplete, so this reads one row of each tenant in each slot instead. */
static mesh_err suspend_stored(mesh_tenant_table *table, store_kv *kv, char of, store_restore_suspension *suspension)
{
    store_scan scan = store_scan_table(kv, of);
    while (store_scan_next(&scan)) {
        const size_t size = store_tenant_index_range_size(scan.key);
        if (size == 0) {
            continue;
        }
        char name[MESH_TENANT_MAX + 1] = "";
        memcpy(name, scan.key.data + STORE_KEY_SLOT, size - STORE_KEY_SLOT - 1);
        suspend(table, name, suspension);
        store_key next;
        store_key_from(&next, (mesh_slice){ scan.key.data, size });
        next.data[size - 1]++; /* past the slash, and thus past all of the tenant's IDs */
        store_scan_from(&scan, store_key_slice(&next));
    }
    return store_scan_close(&scan, MESH_OK);
}

static mesh_err suspend_all(const restore *r, mesh_tenant_table *table, store_restore_suspension *suspension)
{
    mesh_err err = MESH_OK;
    suspend_configured(table, r->conf, suspension);
    for (size_t i = 0; i < r->n; i++) {
        for (const char *of = store_tenant_index_tables; *of != '\0' && err == MESH_OK; of++) {
            err = suspend_stored(table, r->shards[i].kv, *of, suspension);
        }
    }
    return err;
}

static void put_table(restore_shard *shard, const mesh_tenant_table *table, mesh_arena *arena)
{
    store_key key;
    for (uint32_t i = 0; i < MESH_TENANT_TABLE_BUCKETS; i++) {
        mesh_arena_reset(arena);
        const Mesh__TenantBucket *bucket = mesh_tenant_table_bucket(table, i, arena);
        store_key_tenant_bucket(&key, i);
        if (bucket->n_rows > 0) {
            restore_put_row(shard, &key, bucket);
        } else {
            store_kv_batch_delete(shard->extra, store_key_slice(&key));
        }
    }
    store_key_tenant_version(&key);
    restore_put_row(shard, &key, mesh_tenant_table_version(table));
}

mesh_err restore_tenants_suspend(restore *r, store_restore_suspension *suspension)
{
    mesh_arena *arena = mesh_arena_new();
    mesh_tenant_table *table = mesh_tenant_table_new(mesh_conf_hash_key(r->conf));
    mesh_err err = store_tenant_rows_load(r->shards[0].kv, table);
    for (size_t i = 0; i < suspension->n_tenants && err == MESH_OK; i++) {
        suspend(table, suspension->tenants[i], suspension);
    }
    if (err == MESH_OK && suspension->all) {
        err = suspend_all(r, table, suspension);
    }
    const Mesh__TenantVersion *version = mesh_tenant_table_version(table);
    mesh_tenant_table_set_version(table, version->epoch, version->number + 1);
    for (size_t i = 0; i < r->n && err == MESH_OK; i++) {
        put_table(&r->shards[i], table, arena);
    }
    if (err != MESH_OK) {
        snprintf(r->why, r->why_size, "the tenants cannot be read: %s", mesh_err_name(err));
    }
    mesh_tenant_table_destroy(&table);
    mesh_arena_destroy(&arena);
    return err;
}
