
/* Tests backups and restores on real databases: the manifest, verification, access control and rejected restores. */
#include "mesh/msg/ring.h"
#include "mesh/wire/wire.h"
#include "store.pb-c.h"
#include "store/apply/model/slot_move_state.h"
#include "store/apply/tenant/tenant_rows.h"
#include "store/kv/key.h"
#include "store/recovery/backup.h"
#include "store/recovery/restore.h"
#include "store/recovery/salvage.h"
#include "store/replica/fetch.h"
#include "store/replica/transfer.h"
#include "tests/fixtures/disk/restore.h"
#include "tests/fixtures/shell.h"
#include "tests/fixtures/test.h"
#include <poll.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

TEST_WITH(manifest_describes_the_backup, restore_fixture_setup, restore_fixture_teardown)
{
    store_backup *backup = NULL;
    assert_int_equal(store_backup_load(restore_fixture_backup_dir, &backup, restore_fixture_why, WHY), MESH_NOT_FOUND);
    assert_false(store_backup_is_saved(restore_fixture_backup_dir));
    restore_fixture_open_shards();
    restore_fixture_close_shards();
    assert_int_equal(restore_fixture_save(), MESH_OK);
    assert_true(store_backup_is_saved(restore_fixture_backup_dir));
    assert_int_equal(store_backup_load(restore_fixture_backup_dir, &backup, restore_fixture_why, WHY), MESH_OK);
    assert_string_equal(backup->hash_key, KEY);
    assert_string_equal(backup->cluster, "there");
    assert_string_equal(backup->tenants, "default");
    assert_int_equal(backup->n_shards, 2);
    for (unsigned i = 0; i < 2; i++) {
        store_backup_shard found;
        assert_int_equal(store_backup_read(restore_fixture_backup_dir, i, &found, restore_fixture_why, WHY), MESH_OK);
        assert_memory_equal(found.digest, backup->shards[i].digest, sizeof found.digest);
        assert_true(backup->shards[i].present);
        assert_int_equal(backup->shards[i].index, INDEX);
        assert_int_equal(backup->shards[i].era, 11 + i);
        assert_int_equal(backup->shards[i].rows, 4);
    }
    store_backup_destroy(&backup);
    assert_int_equal(restore_fixture_check(), MESH_OK);
}

TEST_WITH(modified_manifest_is_rejected, restore_fixture_setup, restore_fixture_teardown)
{
    restore_fixture_open_shards();
    restore_fixture_close_shards();
    const char *const harms[] = { "sed -i 's/index 100/index 101/'", "sed -i '$d'", "truncate -s -1", "truncate -s 0",
                                  "sed -i 's/^cluster/custer/'" };
    for (size_t i = 0; i < sizeof harms / sizeof *harms; i++) {
        assert_int_equal(restore_fixture_save(), MESH_OK);
        assert_int_equal(restore_fixture_check(), MESH_OK);
        shell("%s %s/manifest", harms[i], restore_fixture_backup_dir);
        assert_int_equal(restore_fixture_check(), MESH_MALFORMED);
        assert_int_equal(restore_fixture_restore(restore_fixture_conf, NULL), MESH_MALFORMED);
    }
    assert_int_equal(restore_fixture_save(), MESH_OK);
    shell("sed -i 's/parley-backup 1/parley-backup 2/' %s/manifest", restore_fixture_backup_dir);
    assert_int_equal(restore_fixture_check(), MESH_UNSUPPORTED);
    assert_int_not_equal(access(place, F_OK), 0);
}

TEST_WITH(backup_check_detects_modified_rows, restore_fixture_setup, restore_fixture_teardown)
{
    store_key key;
    restore_fixture_open_shards();
    restore_fixture_close_shards();
    assert_int_equal(restore_fixture_save(), MESH_OK);
    restore_fixture_open_shard(0);
    restore_fixture_open_shard(1);
    store_key_fence(&key, 13);
    store_kv_batch_put(restore_fixture_to[1].batch, store_key_slice(&key),
                       (mesh_slice){ (const uint8_t *)"12345678", 8 });
    restore_fixture_close_shards();
    assert_int_equal(restore_fixture_check(), MESH_CORRUPT);
    assert_non_null(strstr(restore_fixture_why, "shard-1"));
    assert_int_equal(restore_fixture_restore(restore_fixture_conf, NULL), MESH_CORRUPT);
    shell("rm -r %s/shard-1", restore_fixture_backup_dir);
    assert_int_equal(restore_fixture_check(), MESH_NOT_FOUND);
    assert_int_not_equal(access(place, F_OK), 0);
}

typedef struct pull {
    mesh_conf *conf;
    mesh_peer store, who;
    store_transfer *transfer;
    store_fetch *fetch;
    mesh_out *asks, *answers;
    mesh_arena *arena;
    mesh_time now;
    unsigned faults;
} pull;

/* Delivers the messages in `out` to the store if `to_store` is set, otherwise to the downloading node. */
static void deliver_messages(pull *p, mesh_out *out, bool to_store)
{
    mesh_peer peer;
    mesh_buf frame;
    while (mesh_out_take(out, &peer, &frame)) {
        mesh_frame_reader r;
        Mesh__Msg *msg;
        assert_int_equal(mesh_frame_open(&r, mesh_buf_slice(&frame)), MESH_OK);
        while (mesh_frame_next(&r, p->arena, &msg, NULL) == MESH_OK) {
            p->faults += msg->body_case == MESH__MSG__BODY_FAULT;
            if (to_store) {
                store_transfer_message(p->transfer, p->who, msg, p->now, p->answers);
            } else if (store_fetch_handles(p->fetch, msg)) {
                store_fetch_message(p->fetch, p->store, msg, p->now, p->asks);
            }
        }
        mesh_buf_fini(&frame);
        mesh_arena_reset(p->arena);
    }
}

/* Downloads the rows of shard 1 to `path` as the node `who`. Stops when the download is complete, or at the first
 * fault. */
static mesh_err pull_rows(const char *who, const char *path, uint64_t wanted, unsigned *faults)
{
    pull p = { .conf = restore_fixture_make_conf(KEY, 2, 1), .now = { .mono = 1000 } };
    mesh_node_conf node = { .role = MESH_OPERATOR, .name = "operator" };
    assert_int_equal(mesh_conf_add_node(p.conf, &node), MESH_OK);
    p.store = mesh_conf_find(p.conf, "store2");
    p.who = mesh_conf_find(p.conf, who);
    store_transfer_conf gives = { .conf = p.conf, .self = p.store, .boot = 3 };
    store_fetch_conf gets = { .conf = p.conf,
                              .self = p.who,
                              .path = path,
                              .options = { .write_buffer = 4u << 20, .block_cache = 4u << 20, .max_open_files = 200 },
                              .seed = 5 };
    p.asks = mesh_out_new(mesh_conf_nodes(p.conf));
    p.answers = mesh_out_new(mesh_conf_nodes(p.conf));
    p.arena = mesh_arena_new();
    p.transfer = store_transfer_new(&gives, restore_fixture_to[1].kv);
    p.fetch = store_fetch_new(&gets, &p.store, 1, wanted, p.now);
    for (; p.faults == 0 && store_fetch_state(p.fetch) == MESH_AGAIN; p.now.mono++) {
        (void)store_fetch_turn(p.fetch, p.now, p.asks);
        deliver_messages(&p, p.asks, true);
        store_kv *kv = restore_fixture_to[1].kv;
        store_kv_fd_clear(kv);
        if (store_transfer_turn(p.transfer, p.now, p.answers) > p.now.mono && mesh_out_bytes(p.answers) == 0) {
            /* Another thread reads the rows, and must wake the event loop. */
            assert_int_equal(poll(&(struct pollfd){ .fd = store_kv_fd(kv), .events = POLLIN }, 1, 60000), 1);
        }
        /* the store does not retain its Raft log for a backup */
        assert_int_equal(store_transfer_oldest(p.transfer), STORE_TRANSFER_NONE);
        deliver_messages(&p, p.answers, false);
    }
    deliver_messages(&p, p.asks, true);
    assert_int_equal(store_transfer_oldest(p.transfer), STORE_TRANSFER_NONE);
    mesh_err err = store_fetch_state(p.fetch);
    if (err == MESH_OK) {
        store_kv_batch *nothing = store_kv_batch_new();
        err = store_fetch_finish(p.fetch, nothing);
        store_kv_batch_destroy(&nothing);
    }
    *faults = p.faults;
    store_fetch_destroy(&p.fetch);
    store_transfer_destroy(&p.transfer);
    mesh_out_destroy(&p.asks);
    mesh_out_destroy(&p.answers);
    mesh_arena_destroy(&p.arena);
    mesh_conf_destroy(&p.conf);
    return err;
}

TEST_WITH(only_an_operator_may_download_a_backup, restore_fixture_setup, restore_fixture_teardown)
{
    char path[256];
    unsigned faults;
    snprintf(path, sizeof path, "%s/shard-1", restore_fixture_root);
    restore_fixture_open_shards();
    assert_int_equal(store_kv_wait(restore_fixture_to[1].kv,
                                   store_kv_write(restore_fixture_to[1].kv, restore_fixture_to[1].batch, true)),
                     MESH_OK);
    assert_int_equal(pull_rows("router1", path, INDEX, &faults), MESH_AGAIN);
    assert_int_equal(faults, 1);
    assert_int_equal(pull_rows("store1", path, INDEX, &faults), MESH_AGAIN);
    assert_int_equal(faults, 1);
    /* The download must be retried if it asks for a log index that the store has not reached. */
    assert_int_equal(pull_rows("operator", path, INDEX + 1, &faults), MESH_AGAIN);
    assert_int_equal(faults, 1);
    assert_int_equal(pull_rows("operator", path, INDEX, &faults), MESH_OK);
    assert_int_equal(store_kv_switch(path, restore_fixture_why, WHY), MESH_OK);
    restore_fixture_close_shards();
    store_backup_shard got, want;
    assert_int_equal(store_backup_read(restore_fixture_root, 1, &got, restore_fixture_why, WHY), MESH_OK);
    assert_int_equal(store_backup_read(restore_fixture_backup_dir, 1, &want, restore_fixture_why, WHY), MESH_OK);
    assert_int_equal(got.rows, want.rows);
    assert_memory_equal(got.digest, want.digest, sizeof got.digest);
}

TEST_WITH(restore_rejects_a_mismatched_backup, restore_fixture_setup, restore_fixture_teardown)
{
    restore_fixture_open_shards();
    restore_fixture_close_shards();
    restore_fixture_expect_error(restore_fixture_conf, MESH_NOT_FOUND, "manifest");
    assert_int_equal(restore_fixture_save(), MESH_OK);
    mesh_conf *other = restore_fixture_make_conf("ff0102030405060708090a0b0c0d0e0f", 2, 1);
    restore_fixture_expect_error(other, MESH_CONFLICT, "hash_key");
    mesh_conf_destroy(&other);
    other = restore_fixture_make_conf(KEY, 3, 1);
    restore_fixture_expect_error(other, MESH_CONFLICT, "number of shards");
    mesh_conf_destroy(&other);
    store_backup *backup = store_backup_new(restore_fixture_conf);
    assert_int_equal(store_backup_read(restore_fixture_backup_dir, 1, &backup->shards[1], restore_fixture_why, WHY),
                     MESH_OK);
    assert_int_equal(store_backup_save(backup, restore_fixture_backup_dir, restore_fixture_why, WHY), MESH_OK);
    restore_fixture_expect_error(restore_fixture_conf, MESH_CONFLICT, "does not contain all shards");
    backup->data_format++;
    assert_int_equal(store_backup_save(backup, restore_fixture_backup_dir, restore_fixture_why, WHY), MESH_OK);
    restore_fixture_expect_error(restore_fixture_conf, MESH_UNSUPPORTED, "format");
    store_backup_destroy(&backup);
    assert_int_not_equal(access(place, F_OK), 0);
}

TEST_WITH(restore_rejects_stores_with_data, restore_fixture_setup, restore_fixture_teardown)
{
    restore_fixture_open_shards();
    restore_fixture_close_shards();
    assert_int_equal(restore_fixture_save(), MESH_OK);
    mesh_conf *three = restore_fixture_make_conf(KEY, 2, 3);
    shell("mkdir -p %s/store5 && touch %s/store5/000003.log", place, place);
    restore_fixture_expect_error(three, MESH_CONFLICT, "store5");
    shell("test $(ls %s | wc -l) = 1", place);
    shell("rm %s/store5/000003.log", place);
    assert_int_equal(restore_fixture_restore(three, NULL), MESH_OK); /* an empty directory is accepted */
    shell("test -e %s/store1/CURRENT -a -e %s/store4/CURRENT -a ! -e %s/store2", place, place, place);
    restore_fixture_expect_error(three, MESH_CONFLICT, "store1");
    mesh_conf_destroy(&three);
}

static void count_suspended(void *count, const char *tenant)
{
    (void)tenant;
    ++*(unsigned *)count;
}

static void assert_suspended_in(const char *store, const char *const *tenants)
{
    char path[256];
    store_kv *kv = NULL;
    const store_kv_options options = { .write_buffer = 1u << 20, .block_cache = 1u << 20, .max_open_files = 100 };
    mesh_tenant_table *table = mesh_tenant_table_new(mesh_conf_hash_key(restore_fixture_conf));
    snprintf(path, sizeof path, "%s/%s", place, store);
    assert_int_equal(store_kv_open(path, &options, &kv, restore_fixture_why, WHY), MESH_OK);
    assert_int_equal(store_tenant_rows_load(kv, table), MESH_OK);
    assert_true(mesh_tenant_table_is_complete(table));
    for (; *tenants != NULL; tenants++) {
        assert_true(mesh_tenant_table_is_suspended(table, *tenants));
    }
    mesh_tenant_table_destroy(&table);
    store_kv_close(&kv);
}

TEST_WITH(every_shard_gets_the_suspension_of_every_tenant, restore_fixture_setup, restore_fixture_teardown)
{
    store_key key;
    store_backup *backup = NULL;
    store_restore_counts counts;
    const Store__UserRow user = STORE__USER_ROW__INIT;
    restore_fixture_open_shards();
    store_key_user(&key, MESH_SLOTS - 1, "org-stored/ann");
    restore_fixture_pack(restore_fixture_to[1].batch, &key, &user);
    restore_fixture_close_shards();
    assert_int_equal(restore_fixture_save(), MESH_OK);
    assert_int_equal(store_backup_load(restore_fixture_backup_dir, &backup, restore_fixture_why, WHY), MESH_OK);

    unsigned count = 0;
    char *listed[] = { "org-listed", "default" };
    store_restore_suspension suspension = { listed, 2, true, count_suspended, &count, false };
    assert_int_equal(store_restore_write(restore_fixture_conf, backup, &suspension, &counts, restore_fixture_why, WHY),
                     MESH_OK);
    assert_int_equal(store_restore_place(restore_fixture_conf, false, restore_fixture_why, WHY), MESH_OK);
    const char *const tenants[] = { "default", "org-listed", "org-stored", NULL };
    assert_int_equal(count, 3);
    assert_suspended_in("store1", tenants);
    assert_suspended_in("store2", tenants);
    store_backup_destroy(&backup);
}

/* The first shard is in place. The second is before, or in the middle of, the move of its files. */
TEST_WITH(an_interrupted_restore_places_the_remaining_shards, restore_fixture_setup, restore_fixture_teardown)
{
    static const char *const interruptions[] = { "true", "touch moving-in.log && mv incoming/MANIFEST-* ." };
    char first[256];
    store_backup *backup = NULL;
    store_restore_counts counts;
    mesh_conf *conf = restore_fixture_conf;
    snprintf(first, sizeof first, "%s/store1", place);
    restore_fixture_open_shards();
    restore_fixture_close_shards();
    assert_int_equal(restore_fixture_save(), MESH_OK);
    assert_int_equal(store_backup_load(restore_fixture_backup_dir, &backup, restore_fixture_why, WHY), MESH_OK);
    backup->shards[1].is_scratch = true;
    for (size_t i = 0; i < sizeof interruptions / sizeof *interruptions; i++) {
        assert_false(store_restore_is_written(conf));
        assert_int_equal(store_restore_write(conf, backup, NULL, &counts, restore_fixture_why, WHY), MESH_OK);
        assert_int_equal(counts.rows, backup->shards[0].rows + backup->shards[1].rows);
        shell("test $(stat -c %%h %s/shard-1/*.ldb | sort -u) = 2", restore_fixture_backup_dir);
        assert_int_equal(store_kv_switch(first, restore_fixture_why, WHY), MESH_OK);
        shell("cd %s/store2 && %s", place, interruptions[i]);
        assert_true(store_restore_is_written(conf));
        assert_int_equal(store_restore_place(conf, true, restore_fixture_why, WHY), MESH_OK);
        shell("cd %s && for s in store1 store2; do test -e $s/CURRENT -a ! -e $s/incoming || exit 1; done", place);
        shell("rm -r %s/store1 %s/store2", place, place);
    }
    store_backup_destroy(&backup);
}
