/* Tests a table file that disappears while the database is open. LevelDB reports its keys as not found, but the store
 * must treat this as local corruption and not as a row that is missing on all replicas. */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "store/apply/common/entry.h"
#include "store/apply/model/fsm_state.h"
#include "tests/fixtures/test.h"

static char path[64];

static store_kv *open_kv(void)
{
    char why[512] = "";
    store_kv *kv = NULL;
    store_kv_options options = { .write_buffer = 1u << 20, .block_cache = 1u << 20, .max_open_files = 100 };
    if (store_kv_open(path, &options, &kv, why, sizeof why) != MESH_OK) {
        fail_msg("%s", why);
    }
    return kv;
}

TEST(entry_in_a_lost_table_is_reported_as_corruption)
{
    char command[128];
    store_key key;
    mesh_buf value = { 0 };
    Mesh__Entry row = MESH__ENTRY__INIT, *entry;
    snprintf(path, sizeof path, "/tmp/parley-lost.XXXXXX");
    assert_non_null(mkdtemp(path));
    store_kv *kv = open_kv();
    store_kv_batch *batch = store_kv_batch_new();
    mesh_wire_pack(&row, &value);
    store_key_entry(&key, 5, "default/room", 1);
    store_kv_batch_put(batch, store_key_slice(&key), mesh_buf_slice(&value));
    assert_int_equal(store_kv_wait(kv, store_kv_write(kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
    store_kv_close(&kv);
    kv = open_kv(); /* reopening turns the log into a table file */
    store_kv_close(&kv);
    kv = open_kv(); /* the new handle has not opened the table file yet */

    mesh_conf *conf = mesh_conf_new();
    mesh_arena *arena = mesh_arena_new();
    store_fsm fsm = { .kv = kv, .rows = store_rows_new(kv, mesh_conf_hash_key(conf), 10) };
    static store_slot slots[MESH_SLOTS];
    fsm.hash_key = mesh_conf_hash_key(conf);
    fsm.slots = slots;
    fsm.chats = store_chats_new(kv, fsm.hash_key, 10);
    fsm.cold_arena = mesh_arena_new();
    snprintf(command, sizeof command, "rm %s/*.ldb", path);
    assert_int_equal(system(command), 0);
    assert_int_equal(store_entry_read(&fsm, arena, 5, "default/room", 1, STORE_ON_COLD_FAIL, &entry), MESH_CORRUPT);
    assert_int_equal(store_entry_read_referenced(&fsm, arena, "default/room", 1, STORE_ON_COLD_FAIL, &entry),
                     MESH_CORRUPT);
    mesh_buf_fini(&fsm.scratch);
    mesh_arena_destroy(&fsm.cold_arena);
    store_chats_destroy(&fsm.chats);
    store_rows_destroy(&fsm.rows);
    mesh_arena_destroy(&arena);
    mesh_conf_destroy(&conf);
    mesh_buf_fini(&value);
    store_kv_close(&kv);
    snprintf(command, sizeof command, "rm -rf %s", path);
    assert_int_equal(system(command), 0);
}
