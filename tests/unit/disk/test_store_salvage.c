
/* Tests how damaged databases are scanned, opened and salvaged. Each test image simulates a power failure: it is a
 * closed database whose newest log file is truncated or garbled after the last sync. */
#include "mesh/wire/wire.h"
#include "store.pb-c.h"
#include "store/apply/cold/cold_block.h"
#include "store/consensus/consensus.h"
#include "store/kv/files/kv_files.h"
#include "store/kv/files/kv_records.h"
#include "store/kv/key.h"
#include "store/recovery/salvage.h"
#include "tests/fixtures/disk/salvage.h"
#include "tests/fixtures/replica/three_replicas.h"
#include "tests/fixtures/shell.h"
#include "tests/fixtures/store/cold_blocks.h"
#include "tests/fixtures/test.h"
#include <dirent.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MESSAGES 40

static uint64_t size_of(const char *file)
{
    store_kv_records_found found;
    assert_int_equal(store_kv_records_scan(file, &found), MESH_OK);
    return found.size;
}

/* Returns the offset of the last record. */
static uint64_t last_record(const char *file)
{
    store_kv_records_found found;
    uint64_t size = size_of(file);
    char copy[600];
    snprintf(copy, sizeof copy, "%s.cut", file);
    shell("cp %s %s && truncate -s %llu %s", file, copy, (unsigned long long)size - 1, copy);
    assert_int_equal(store_kv_records_scan(copy, &found), MESH_OK);
    assert_true(found.bad);
    unlink(copy);
    return found.good_end;
}

TEST(cold_entries_count_as_present_and_filter_packs_do_not)
{
    char why[512];
    store_kv *kv;
    const char *path = salvage_fixture_image(MESSAGES);
    store_kv_batch *batch = store_kv_batch_new();
    assert_int_equal(salvage_fixture_open_at(path, &kv, why), MESH_OK);
    for (uint64_t seq = 9; seq <= 20; seq++) {
        store_key key;
        store_key_entry(&key, ROOM_SLOT, "default/room", seq);
        store_kv_batch_delete(batch, store_key_slice(&key));
    }
    cold_block_put_row(batch, ROOM_SLOT, "default/room", (store_span){ 10, 20 }, 0);
    cold_block_put_row(batch, ROOM_SLOT, "default/room", (store_span){ STORE_COLD_PACK_BASE, STORE_COLD_PACK_BASE }, 0);
    assert_int_equal(store_kv_wait(kv, store_kv_write(kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
    store_kv_close(&kv);
    (void)salvage_fixture_salvage(path, "room 15\n");
    salvage_fixture_expect_report("missing chat=default/room seq=9\n");
    salvage_fixture_expect_report(" 1 missing");
}

TEST(intact_database_is_salvaged_completely)
{
    const char *path = salvage_fixture_image(MESSAGES);
    store_kv_records_found found;
    assert_int_equal(store_kv_records_scan(salvage_fixture_log_file, &found), MESH_OK);
    assert_false(found.bad);
    assert_int_equal(found.good_end, found.size);
    assert_int_equal(found.records, 1 + MESSAGES); /* one record initializes the Raft log, and each message adds one */
    assert_int_equal(salvage_fixture_salvage(path, "room 1\nroom 40\ndefault/room 7\n"), MESH_OK);
    salvage_fixture_expect_report(
        /* 41 Raft log entries, 3 rows for each of the 40 messages (chat entry, inbox entry, deduplication), and 4
         * single rows (Raft hard state, first log file, applied index, the user's chat) */
        "salvaged: 165 rows, 0 missing\n");
    salvage_fixture_expect_messages(salvage_fixture_at_root("to"), MESSAGES);
    assert_int_equal(store_salvage_run(path, salvage_fixture_at_root("to"), NULL, NULL, NULL, stdout), MESH_CONFLICT);
}

/* Truncates the last record at each byte. Neither open nor salvage may lose an earlier record. */
TEST(torn_last_record_loses_no_earlier_record)
{
    const char *path = salvage_fixture_image(5);
    uint64_t from = last_record(salvage_fixture_log_file), size = size_of(salvage_fixture_log_file);
    assert_true(size - from > 100);
    char why[512];
    shell("cp -r %s %s", path, salvage_fixture_at_root("whole"));
    /* Skip the check that salvage leaves its source unchanged; the other tests cover it. */
    salvage_fixture_check_untouched = false;
    for (uint64_t cut = from; cut < size; cut++) {
        shell("rm -rf %s && cp -r %s %s && truncate -s %llu %s", path, salvage_fixture_at_root("whole"), path,
              (unsigned long long)cut, salvage_fixture_log_file);
        store_kv_records_found found;
        assert_int_equal(store_kv_records_scan(salvage_fixture_log_file, &found), MESH_OK);
        assert_int_equal(found.bad, cut > from);
        assert_int_equal(found.good_end, from);
        assert_false(found.valid_after);
        if ((cut - from) % 6 < 2) {
            assert_int_equal(salvage_fixture_salvage(path, NULL), MESH_OK);
            salvage_fixture_expect_report("unapplied: 1 entries at the end of the log");
            salvage_fixture_expect_report("0 missing");
            salvage_fixture_expect_messages(salvage_fixture_at_root("to"), 4);
        }
        store_kv *kv = NULL;
        /* LevelDB treats a truncated record as the end of the log */
        assert_int_equal(salvage_fixture_open_at(path, &kv, why), MESH_OK);
        store_kv_close(&kv);
        salvage_fixture_expect_messages(path, 4);
    }
    salvage_fixture_check_untouched = true;
    shell("rm -rf %s", salvage_fixture_at_root("whole"));
}

/* The last record is partly written: its first bytes are valid, followed by garbage or zeros. */
TEST(garbage_in_the_last_record_is_cut_off)
{
    int refused = 0;
    for (int zero = 0; zero < 2; zero++) {
        for (unsigned keep = 0; keep < 60; keep += 7) {
            const char *path = salvage_fixture_image(5);
            uint64_t from = last_record(salvage_fixture_log_file);
            shell("n=$(($(stat -c %%s %s) - %llu)); truncate -s %llu %s; head -c $n %s >> %s", salvage_fixture_log_file,
                  (unsigned long long)(from + keep), (unsigned long long)(from + keep), salvage_fixture_log_file,
                  zero ? "/dev/zero" : "/dev/urandom", salvage_fixture_log_file);
            char why[512] = "";
            store_kv *kv = NULL;
            store_kv_records_found found;
            assert_int_equal(store_kv_records_scan(salvage_fixture_log_file, &found), MESH_OK);
            assert_false(found.valid_after);
            shell("cd %s && cksum * > %s", path, salvage_fixture_at_root("before"));
            mesh_err err = salvage_fixture_open_at(path, &kv, why);
            store_kv_close(&kv);
            if (err != MESH_OK) {
                shell("cd %s && cksum * | cmp - %s", path,
                      salvage_fixture_at_root("before")); /* no file changed, not even LevelDB's LOG */
                assert_int_equal(err, MESH_CORRUPT);
                assert_non_null(strstr(why, salvage_fixture_log_file));
                assert_non_null(strstr(why, "no valid records follow"));
                assert_int_equal(salvage_fixture_salvage(path, NULL), MESH_OK);
                salvage_fixture_expect_report("cut: ");
                salvage_fixture_expect_report("0 missing");
                salvage_fixture_expect_messages(salvage_fixture_at_root("to"), 4);
                refused++;
            } else {
                /* LevelDB can open a torn file in two cases. It treats zeros right after a record as padding, and a
                 * record length past the end of the file as truncation. The scan must find no other damage. */
                if (found.bad && strstr(found.reason, "truncated") == NULL) {
                    fail_msg("opened, but %s (keep %u, zero %d)", found.reason, keep, zero);
                }
                salvage_fixture_expect_messages(path, 4);
            }
        }
    }
    assert_true(refused > 5);
}

/* If valid records follow the corruption, both open and salvage fail and report the file and offset. */
TEST(corruption_before_valid_records_is_rejected)
{
    for (int at = 20; at < 3000; at += 53) { /* hits lengths, types, checksums and payloads */
        const char *path = salvage_fixture_image(MESSAGES);
        char why[512] = "", offset[64];
        store_kv *kv = NULL;
        store_kv_records_found found;
        shell("printf '\\377\\000\\377' | dd of=%s bs=1 seek=%d conv=notrunc 2>/dev/null", salvage_fixture_log_file,
              at);
        assert_int_equal(store_kv_records_scan(salvage_fixture_log_file, &found), MESH_OK);
        assert_true(found.bad && found.valid_after);
        assert_true(found.bad_offset <= (uint64_t)at + 2 && found.good_end <= found.bad_offset);
        shell("cd %s && cksum * > %s", path, salvage_fixture_at_root("before"));
        assert_int_equal(salvage_fixture_open_at(path, &kv, why), MESH_CORRUPT);
        shell("cd %s && cksum * | cmp - %s", path, salvage_fixture_at_root("before"));
        assert_non_null(strstr(why, salvage_fixture_log_file));
        assert_non_null(strstr(why, ", valid records follow"));
        assert_int_equal(salvage_fixture_salvage(path, NULL), MESH_CORRUPT);
        snprintf(offset, sizeof offset, "at offset %llu of ", (unsigned long long)found.bad_offset);
        salvage_fixture_expect_report("refused: ");
        salvage_fixture_expect_report(offset);
        salvage_fixture_expect_report(", valid records follow");
    }
}

/* When a record spans several blocks, a crash can leave later fragments on disk without the earlier ones. */
TEST(torn_multi_block_record_is_cut_off)
{
    const char *path = salvage_fixture_image(3);
    char why[512] = "";
    store_kv *kv = NULL;
    uint8_t *big = calloc(1, 150000);
    for (size_t i = 0; i < 150000; i++) {
        big[i] = (uint8_t)(i * 7 + i / 251);
    }
    assert_int_equal(salvage_fixture_open_at(path, &kv, why), MESH_OK);
    store_kv_batch *batch = store_kv_batch_new();
    store_kv_batch_put(batch, (mesh_slice){ (const uint8_t *)"before", 6 }, (mesh_slice){ big, 10 });
    assert_int_equal(store_kv_wait(kv, store_kv_write(kv, batch, true)), MESH_OK);
    store_kv_batch_put(batch, (mesh_slice){ (const uint8_t *)"zz", 2 }, (mesh_slice){ big, 150000 });
    assert_int_equal(store_kv_wait(kv, store_kv_write(kv, batch, true)), MESH_OK);
    store_kv_close(&kv);
    salvage_fixture_find_log(path);
    uint64_t from = last_record(salvage_fixture_log_file);
    shell("dd if=/dev/zero of=%s bs=1 seek=%llu count=40000 conv=notrunc 2>/dev/null", salvage_fixture_log_file,
          (unsigned long long)from);
    store_kv_records_found found;
    assert_int_equal(store_kv_records_scan(salvage_fixture_log_file, &found), MESH_OK);
    assert_true(found.bad);
    assert_false(found.valid_after); /* the rest of the torn record follows, but no new record starts */
    assert_int_equal(found.good_end, from);
    assert_int_equal(salvage_fixture_salvage(path, NULL), MESH_OK);
    salvage_fixture_expect_report("0 missing");
    salvage_fixture_expect_messages(salvage_fixture_at_root("to"), 3);

    /* Zero the start of a multi-block record again, but this time a complete, acknowledged record follows it. Salvage
     * must fail. */
    shell("cp %s %s.torn", salvage_fixture_log_file, salvage_fixture_log_file);
    path = salvage_fixture_image(3);
    assert_int_equal(salvage_fixture_open_at(path, &kv, why), MESH_OK);
    store_kv_batch_put(batch, (mesh_slice){ (const uint8_t *)"zz", 2 }, (mesh_slice){ big, 150000 });
    assert_int_equal(store_kv_wait(kv, store_kv_write(kv, batch, true)), MESH_OK);
    store_kv_batch_put(batch, (mesh_slice){ (const uint8_t *)"after", 5 }, (mesh_slice){ big, 10 });
    assert_int_equal(store_kv_wait(kv, store_kv_write(kv, batch, true)), MESH_OK);
    store_kv_close(&kv);
    store_kv_batch_destroy(&batch);
    salvage_fixture_find_log(path);
    shell("dd if=/dev/zero of=%s bs=1 count=40000 conv=notrunc 2>/dev/null", salvage_fixture_log_file);
    assert_int_equal(salvage_fixture_salvage(path, NULL), MESH_CORRUPT);
    salvage_fixture_expect_report(", valid records follow");
    free(big);
}

/* An incomplete last record in an older log file is corruption, because the newer file was written after it. */
TEST(torn_older_log_is_rejected)
{
    const char *path = salvage_fixture_image(5);
    shell("cp %s %s/000099.log && truncate -s -3 %s", salvage_fixture_log_file, path, salvage_fixture_log_file);
    char why[512] = "";
    store_kv *kv = NULL;
    assert_int_equal(salvage_fixture_open_at(path, &kv, why), MESH_CORRUPT);
    assert_non_null(strstr(why, salvage_fixture_log_file));
    assert_int_equal(salvage_fixture_salvage(path, NULL), MESH_CORRUPT);
    salvage_fixture_expect_report(strrchr(salvage_fixture_log_file, '/'));
}

/* A crash during open can leave a log file with an incomplete last record next to an empty newer file. It can also
 * leave an obsolete log file. Neither is corruption. */
TEST(crash_during_open_is_not_corruption)
{
    const char *path = salvage_fixture_image(5);
    char why[512] = "";
    store_kv *kv = NULL;
    shell("truncate -s -3 %s && : > %s/000099.log", salvage_fixture_log_file, path);
    shell("cp %s %s", salvage_fixture_log_file, salvage_fixture_at_root("torn.log"));
    assert_int_equal(salvage_fixture_salvage(path, NULL), MESH_OK);
    salvage_fixture_expect_report("cut: ");
    salvage_fixture_expect_messages(salvage_fixture_at_root("to"), 4);
    assert_int_equal(salvage_fixture_open_at(path, &kv, why), MESH_OK);
    store_kv_close(&kv);
    salvage_fixture_expect_messages(path, 4);
    shell("cp %s %s/000003.log", salvage_fixture_at_root("torn.log"), path);
    assert_int_equal(salvage_fixture_salvage(path, NULL), MESH_OK);
    salvage_fixture_expect_messages(salvage_fixture_at_root("to"), 4);
    salvage_fixture_expect_messages(path, 4);
}

static void change_rows(const char *path, void (*change)(store_kv_batch *batch))
{
    char why[512] = "";
    store_kv *kv = NULL;
    store_kv_batch *batch = store_kv_batch_new();
    assert_int_equal(salvage_fixture_open_at(path, &kv, why), MESH_OK);
    change(batch);
    assert_int_equal(store_kv_wait(kv, store_kv_write(kv, batch, true)), MESH_OK);
    store_kv_batch_destroy(&batch);
    store_kv_close(&kv);
}

static void add_channel_rows(store_kv_batch *batch)
{
    store_key keys[7];
    store_key_subscriber(&keys[0], ROOM_SLOT, "default/room", "default/cat");
    store_key_removal(&keys[1], ROOM_SLOT, "default/room", 1);
    store_key_ban(&keys[2], ROOM_SLOT, "default/room", "default/eve");
    store_key_invites(&keys[3], ROOM_SLOT, "default/room");
    store_key_cooldown(&keys[4], ROOM_SLOT, "default/room", "default/dan");
    store_key_waiting(&keys[5], ROOM_SLOT, "default/room", 0);
    store_key_pass(&keys[6], ROOM_SLOT, "default/room");
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        store_kv_batch_put(batch, store_key_slice(&keys[i]), (mesh_slice){ (const uint8_t *)"", 0 });
    }
}

TEST(tables_of_channels_are_salvaged)
{
    const char *path = salvage_fixture_image(MESSAGES);
    change_rows(path, add_channel_rows);
    assert_int_equal(salvage_fixture_salvage(path, NULL), MESH_OK);
    salvage_fixture_expect_report("salvaged: 172 rows, 0 missing\n"); /* seven more than the plain image */
}

static void lose_rows(store_kv_batch *batch)
{
    store_key key;
    for (uint64_t seq = 7; seq <= 9; seq++) {
        store_key_entry(&key, ROOM_SLOT, "default/room", seq);
        store_kv_batch_delete(batch, store_key_slice(&key));
    }
    store_key_entry(&key, ROOM_SLOT, "default/room", 1);
    store_kv_batch_delete(batch, store_key_slice(&key));
    store_key_entry(&key, ROOM_SLOT, "default/room", MESSAGES);
    store_kv_batch_delete(batch, store_key_slice(&key));
    store_key_inbox(&key, BOB_SLOT, "default/bob", 3);
    store_kv_batch_delete(batch, store_key_slice(&key));
    Store__DeviceRow device = STORE__DEVICE_ROW__INIT;
    device.cursor = MESSAGES + 2;
    store_key_device(&key, BOB_SLOT, "default/bob", "phone");
    salvage_fixture_pack(batch, &key, &device);
    Store__OutboxItem item = STORE__OUTBOX_ITEM__INIT;
    Store__OutboxItem *items[] = { &item };
    Store__OutboxRow outbox = STORE__OUTBOX_ROW__INIT;
    item.chat = (char[]){ "default/room" };
    item.seq = MESSAGES + 1;
    outbox.n_items = 1;
    outbox.items = items;
    store_key_outbox(&key, 30);
    salvage_fixture_pack(batch, &key, &outbox);
    Store__UserChatRow elsewhere = STORE__USER_CHAT_ROW__INIT; /* a chat on another shard, which salvage cannot check */
    elsewhere.last_seq = 1000;
    store_key_user_chat(&key, BOB_SLOT, "default/bob", "default/far");
    salvage_fixture_pack(batch, &key, &elsewhere);
}

TEST(salvage_lists_missing_entries)
{
    const char *path = salvage_fixture_image(MESSAGES);
    change_rows(path, lose_rows);
    assert_int_equal(salvage_fixture_salvage(path, "room 5\nroom 9\nroom 77\nother/room 1\n"), MESH_OK);
    static const char *const lines[] = {
        "missing chat=default/room seq=1\n",       "missing chat=default/room seq=7\n",
        "missing chat=default/room seq=8\n",       "missing chat=default/room seq=9\n",
        "missing chat=default/room seq=40\n",      "missing chat=default/room seq=41\n",
        "missing user=default/bob inbox_seq=3\n",  "missing user=default/bob inbox_seq=41\n",
        "missing user=default/bob inbox_seq=42\n", "missing chat=default/room seq=77\n",
        "missing chat=other/room seq=1\n",
    };
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        salvage_fixture_expect_report(lines[i]);
    }
    salvage_fixture_expect_report(" rows, 11 missing\n"); /* each is counted once */
    assert_null(strstr(salvage_fixture_report, "far"));
    assert_int_equal(salvage_fixture_salvage(path, "room\n"), MESH_MALFORMED);
    assert_int_equal(salvage_fixture_salvage(path, "room 1 x\n"), MESH_MALFORMED);
    assert_int_equal(salvage_fixture_salvage(path, "no/such/id 1\n"), MESH_MALFORMED);
}

static void lose_log_row(store_kv_batch *batch)
{
    store_kv_batch_delete(batch, (mesh_slice){ (const uint8_t *)"\0L\0\0\0\0\0\0\0\5", 10 });
}

static void trim_inbox(store_kv_batch *batch)
{
    store_key key;
    Store__UserRow user = STORE__USER_ROW__INIT;
    user.trimmed = 10;
    store_key_user(&key, BOB_SLOT, "default/bob");
    salvage_fixture_pack(batch, &key, &user);
    for (uint64_t seq = 1; seq <= 10; seq++) {
        store_key_inbox(&key, BOB_SLOT, "default/bob", seq);
        store_kv_batch_delete(batch, store_key_slice(&key));
    }
}

TEST(salvage_accepts_a_trimmed_inbox_but_not_a_log_gap)
{
    const char *path = salvage_fixture_image(MESSAGES);
    change_rows(path, trim_inbox);
    assert_int_equal(salvage_fixture_salvage(path, NULL), MESH_OK);
    salvage_fixture_expect_report(" 0 missing\n");
    change_rows(path, lose_log_row);
    assert_int_equal(salvage_fixture_salvage(path, NULL), MESH_CORRUPT);
    salvage_fixture_expect_report("the log ends at 4");
}

static void expire_chat(store_kv_batch *batch)
{
    store_key key;
    Store__ChatRow chat = STORE__CHAT_ROW__INIT;
    chat.expired_seq = 5;
    store_key_chat(&key, ROOM_SLOT, "default/room");
    salvage_fixture_pack(batch, &key, &chat);
    for (uint64_t seq = 1; seq <= 5; seq++) {
        store_key_entry(&key, ROOM_SLOT, "default/room", seq);
        store_kv_batch_delete(batch, store_key_slice(&key));
    }
}

TEST(expired_messages_are_not_reported_as_missing)
{
    const char *path = salvage_fixture_image(MESSAGES);
    change_rows(path, expire_chat);
    assert_int_equal(salvage_fixture_salvage(path, "room 5\n"), MESH_OK);
    salvage_fixture_expect_report(" 0 missing\n");
    change_rows(path, lose_rows);
    assert_int_equal(salvage_fixture_salvage(path, NULL), MESH_OK);
    salvage_fixture_expect_report("missing chat=default/room seq=7\n");
    assert_null(strstr(salvage_fixture_report, "missing chat=default/room seq=1\n"));
}

int main(void)
{
    return test_run(salvage_fixture_make_root, salvage_fixture_remove_root);
}
