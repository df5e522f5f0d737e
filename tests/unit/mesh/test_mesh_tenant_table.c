/* The tenant table's limit, and the diffs that copy it. */
#include <stdio.h>

#include "mesh/msg/tenant_table.h"
#include "tests/fixtures/test.h"

static const mesh_hash_key key = { { 7 } };

static mesh_err set_plan(mesh_tenant_table *table, unsigned tenant, const char *plan)
{
    char name[MESH_TENANT_MAX + 1];
    uint32_t bucket;
    snprintf(name, sizeof name, "%032u", tenant);
    Mesh__TenantSet set = MESH__TENANT_SET__INIT;
    set.name = name;
    set.has_plan = true;
    set.plan = (char *)(uintptr_t)plan;
    mesh_err err = mesh_tenant_table_set(table, &set, &bucket);
    mesh_tenant_table_set_version(table, 1, mesh_tenant_table_version(table)->number + 1);
    return err;
}

static void count(void *arg, const char *name)
{
    (void)name;
    ++*(size_t *)arg;
}

/* Sends each diff through the codec, and returns the number of changed rows. */
static size_t copy(const mesh_tenant_table *from, mesh_tenant_table *to)
{
    size_t changes = 0;
    do {
        mesh_arena *arena = mesh_arena_new();
        mesh_buf packed = { 0 };
        ProtobufCMessage *diff;
        mesh_wire_pack(mesh_tenant_table_diff(from, mesh_tenant_table_pull(to, arena), arena), &packed);
        assert_true(packed.size < MESH_FRAME_SOFT_MAX);
        assert_int_equal(mesh_wire_unpack(&mesh__tenant_diff__descriptor, mesh_buf_slice(&packed), arena, &diff),
                         MESH_OK);
        assert_int_equal(mesh_tenant_table_apply(to, (Mesh__TenantDiff *)diff, count, &changes), MESH_OK);
        mesh_buf_fini(&packed);
        mesh_arena_destroy(&arena);
    } while (!mesh_tenant_table_is_complete(to));
    return changes;
}

TEST(erased_tenant_keeps_its_row_and_is_copied)
{
    mesh_tenant_table *table = mesh_tenant_table_new(&key), *other = mesh_tenant_table_new(&key);
    uint32_t bucket;
    Mesh__TenantSet set = MESH__TENANT_SET__INIT;
    set.name = (char *)"gone";
    for (uint64_t version = 1; version <= 2; version++) {
        set.erased = version == 1 ? MESH__SWITCH__SWITCH_ON : MESH__SWITCH__SWITCH_OFF;
        assert_int_equal(mesh_tenant_table_set(table, &set, &bucket), MESH_OK);
        mesh_tenant_table_set_version(table, 1, version);
        assert_int_equal(copy(table, other), 1);
        assert_int_equal(mesh_tenant_table_is_suspended(other, "gone/ann"), version == 1);
    }
    assert_null(mesh_tenant_table_get(other, "gone"));
    mesh_tenant_table_destroy(&table);
    mesh_tenant_table_destroy(&other);
}

TEST(full_table_is_copied_and_rejects_only_new_rows)
{
    mesh_tenant_table *table = mesh_tenant_table_new(&key), *other = mesh_tenant_table_new(&key);
    for (unsigned i = 0; i < MESH_TENANT_TABLE_ROWS; i++) {
        assert_int_equal(set_plan(table, i, "a-plan-with-the-longest-name-yet"), MESH_OK);
    }
    assert_int_equal(set_plan(table, MESH_TENANT_TABLE_ROWS, "pro"), MESH_FULL);
    assert_int_equal(set_plan(table, MESH_TENANT_TABLE_ROWS, ""), MESH_OK);
    assert_int_equal(copy(table, other), MESH_TENANT_TABLE_ROWS);
    assert_int_equal(set_plan(table, 1, "pro"), MESH_OK);
    assert_int_equal(set_plan(table, 2, ""), MESH_OK);
    assert_int_equal(set_plan(table, MESH_TENANT_TABLE_ROWS, "pro"), MESH_OK);
    assert_int_equal(copy(table, other), 3);
    assert_string_equal(mesh_tenant_table_get(other, "00000000000000000000000000000001/ann")->plan, "pro");
    assert_null(mesh_tenant_table_get(other, "00000000000000000000000000000002"));
    mesh_tenant_table_destroy(&table);
    mesh_tenant_table_destroy(&other);
}

TEST(invalid_or_old_diff_changes_nothing)
{
    mesh_tenant_table *table = mesh_tenant_table_new(&key), *other = mesh_tenant_table_new(&key);
    mesh_arena *arena = mesh_arena_new();
    Mesh__TenantDiff *diffs[6];
    assert_int_equal(set_plan(table, 1, "pro"), MESH_OK);
    for (size_t i = 0; i < 6; i++) {
        diffs[i] = mesh_tenant_table_diff(table, mesh_tenant_table_pull(other, arena), arena);
    }
    Mesh__TenantRow *twice[] = { diffs[4]->buckets[0]->rows[0], diffs[4]->buckets[0]->rows[0] };
    diffs[0]->version = NULL;
    diffs[1]->buckets[0]->index = MESH_TENANT_TABLE_BUCKETS;
    diffs[2]->buckets[0]->rows[0]->name[0] = '/';
    diffs[3]->buckets[0]->rows[0]->plan[0] = '*';
    diffs[4]->buckets[0]->rows = twice;
    diffs[4]->buckets[0]->n_rows = 2;
    for (size_t i = 0; i < 5; i++) {
        assert_int_equal(mesh_tenant_table_apply(other, diffs[i], NULL, NULL), MESH_MALFORMED);
    }
    mesh_tenant_table_set_version(other, 2, 0);
    assert_int_equal(mesh_tenant_table_apply(other, diffs[5], NULL, NULL), MESH_STALE);
    assert_int_equal(mesh_tenant_table_digest(other), 0);
    mesh_arena_destroy(&arena);
    mesh_tenant_table_destroy(&table);
    mesh_tenant_table_destroy(&other);
}
