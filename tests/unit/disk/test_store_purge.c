/* Tests that deleted text is purged from disk, by searching a store's files byte by byte. The text disappears after
 * enough new writes, or within `store.forget_s` if the store is idle. */
/* not every fixture function is used */
#pragma GCC diagnostic ignored "-Wunused-function"
#include "tests/fixtures/files.h"
#include "tests/fixtures/replica/three_replicas.h"

#include <leveldb/c.h>
#include <stdio.h>
#include <unistd.h>

#include "mesh/base/clock.h"
#include "store/apply/model/fsm_state.h"
#include "store/core/core_state.h"
#include "store/core/purge.h"
#include "store/kv/log/kv_log.h"
#include "store/leader/retention_scan.h"
#include "tests/fixtures/store/cold_blocks.h"

#define LONG_TEXT 60000
#define CANARY "kzqvxwjpfbymgcuhdnr" /* no repeated letters, so compression leaves it intact */

static void post(trio *t, Mesh__Msg *msg, char *key)
{
    mesh_buf packed = { 0 };
    size_t leader = trio_leader(t);
    msg->key = key;
    msg->corr = ++t->corr;
    mesh_wire_pack(msg, &packed);
    store_core_message(t->core[leader], TRIO_ROUTER, msg, mesh_buf_slice(&packed), t->now, t->out[leader]);
    mesh_buf_fini(&packed);
    for (unsigned turn = 0; turn < TRIO_TURNS && t->answered != msg->corr; turn++) {
        trio_turn(t);
    }
    assert_int_equal(t->answered, msg->corr);
}

/* Forces a compaction. LevelDB keeps overwritten data until it compacts the table, and the test cannot wait for that to
 * happen by itself. */
static void compact(const char *path)
{
    char *error = NULL;
    leveldb_options_t *options = leveldb_options_create();
    leveldb_t *db = leveldb_open(options, path, &error);
    assert_null(error);
    leveldb_compact_range(db, NULL, 0, NULL, 0);
    leveldb_close(db);
    leveldb_options_destroy(options);
}

typedef struct conversation { /* between ann and bob */
    trio *t;
    char root[64];
    mesh_qid ann, bob, chat;
} conversation;

/* Starts three replicas and attaches bob, so that he gets inbox rows. */
static void begin(conversation *k, const char *setting, const char *value)
{
    *k = (conversation){ .root = "/tmp/parley-forgets.XXXXXX" };
    assert_non_null(mkdtemp(k->root));
    k->t = trio_new(k->root);
    assert_int_equal(mesh_conf_set(k->t->conf, setting, value), MESH_OK);
    for (size_t i = 0; i < TRIO; i++) {
        trio_start(k->t, i);
    }
    trio_settle(k->t);
    assert_int_equal(mesh_qid_make("default", "ann", &k->ann), MESH_OK);
    assert_int_equal(mesh_qid_make("default", "bob", &k->bob), MESH_OK);
    mesh_id_direct(k->ann.s, k->bob.s, &k->chat);
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.user = k->bob.s;
    attach.device = (char[]){ "phone" };
    attach.session = 7;
    attach.fresh = true;
    MESH_MSG(hello, ATTACH, attach, &attach);
    hello.key = k->bob.s;
    mesh_buf packed = { 0 };
    size_t leader = trio_leader(k->t);
    mesh_wire_pack(&hello, &packed);
    store_core_message(k->t->core[leader], TRIO_ROUTER, &hello, mesh_buf_slice(&packed), k->t->now, k->t->out[leader]);
    mesh_buf_fini(&packed);
    trio_settle(k->t);
}

static void end(conversation *k)
{
    char command[96];
    trio_destroy(k->t);
    snprintf(command, sizeof command, "rm -rf %s", k->root);
    assert_int_equal(system(command), 0);
}

static void send_text(conversation *k, char *id, char *text, size_t size)
{
    Mesh__Send send = MESH__SEND__INIT;
    send.user = k->ann.s;
    send.chat = k->chat.s;
    send.peer = k->bob.s;
    send.client_msg_id = id;
    send.body = (ProtobufCBinaryData){ size, (uint8_t *)text };
    MESH_MSG(msg, SEND, send, &send);
    post(k->t, &msg, k->chat.s);
}

/* Edits a message, or deletes it for everyone if `text` is empty. */
static void change(conversation *k, char *id, uint64_t seq, char *text)
{
    Mesh__Change change = MESH__CHANGE__INIT;
    change.user = k->ann.s;
    change.chat = k->chat.s;
    change.client_msg_id = id;
    change.op = text[0] != '\0' ? MESH__CHANGE_OP__CHANGE_EDIT : MESH__CHANGE_OP__CHANGE_DELETE;
    change.seq = seq;
    change.body = (ProtobufCBinaryData){ strlen(text), (uint8_t *)text };
    MESH_MSG(msg, CHANGE, change, &change);
    post(k->t, &msg, k->chat.s);
}

TEST(deleted_text_leaves_all_files_after_enough_writes)
{
    conversation k;
    char path[160], id[16];
    begin(&k, "store.log_trail_kib", "16");
    send_text(&k, (char[]){ "m1" }, (char[]){ CANARY " is what I said" }, sizeof CANARY + 14);
    change(&k, (char[]){ "m2" }, 1, (char[]){ CANARY " is what I wanted to say" });
    assert_true(files_with(trio_path(k.t, 0, path), CANARY) > 0);
    change(&k, (char[]){ "m3" }, 1, (char[]){ "" });
    char *body = mesh_alloc(LONG_TEXT);
    memset(body, 'x', LONG_TEXT);
    /* Write until the text is trimmed from the log. */
    for (unsigned i = 0; i < KV_LOG_FILE_BYTES / LONG_TEXT + 60; i++) {
        snprintf(id, sizeof id, "x%u", i);
        send_text(&k, id, body, LONG_TEXT);
    }
    free(body);
    trio_settle(k.t);
    for (size_t i = 0; i < TRIO; i++) {
        trio_stop(k.t, i);
        compact(trio_path(k.t, i, path));
        assert_int_equal(files_with(path, CANARY), 0);
    }
    end(&k);
}

/* ---- idle stores ---- */

#define FORGET_S 12
#define STEP_MS (FORGET_S * 1000 / STORE_PURGE_STEPS)
#define DISK_S 60 /* seconds of real time to wait for LevelDB on a busy machine */

/* Advances time in steps that are too short to trigger an election. */
static void advance(trio *t, mesh_ms ms)
{
    for (mesh_ms end = t->now.mono + ms; t->now.mono < end;) {
        t->now.mono += 45;
        t->now.wall += 45;
        trio_turn(t);
    }
}

/* Waits until the files of replica i no longer contain the deleted text. The wait is in real time, because LevelDB
 * compacts in a background thread. */
static void wait_until_purged(trio *t, size_t i)
{
    char path[160];
    mesh_ms end = mesh_clock_now().mono + DISK_S * 1000;
    while (trio_stat(t, i, STORE_M_FORGETTING) != 0 && mesh_clock_now().mono < end) {
        advance(t, 1000);
    }
    assert_int_equal(trio_stat(t, i, STORE_M_FORGETTING), 0);
    assert_int_equal(files_with(trio_path(t, i, path), CANARY), 0);
}

/* Uploads entry 2 under a key that contains the canary. */
static cold_block upload_block(conversation *k, mesh_arena *arena)
{
    for (char id[] = "m1"; id[1] <= '3'; id[1]++) {
        send_text(k, id, id, 2);
    }
    cold_block block = cold_block_upload(k->t->core[trio_leader(k->t)], arena, CANARY, k->chat.s, 2, 2);
    block.offload.segment = block.recall.segment = mesh_arena_strdup(arena, "segment");
    return block;
}

TEST(key_of_a_recalled_or_rejected_block_leaves_all_files)
{
    for (int rejected = 0; rejected < 2; rejected++) {
        conversation k;
        char path[160];
        mesh_arena *arena = mesh_arena_new();
        begin(&k, "store.forget_s", "12");
        cold_block block = upload_block(&k, arena);
        block.offload.hash.data[0] ^= (uint8_t)rejected;
        cold_block_log_offload(k.t->core[trio_leader(k.t)], block);
        send_text(&k, (char[]){ "m4" }, (char[]){ "hi" }, 2);
        trio_settle(k.t);
        assert_true(files_with(trio_path(k.t, 0, path), CANARY) > 0);
        if (!rejected) {
            cold_block_log_recall(k.t->core[trio_leader(k.t)], block);
        }
        advance(k.t, FORGET_S * 1000);
        for (size_t i = 0; i < TRIO; i++) {
            wait_until_purged(k.t, i);
        }
        mesh_arena_destroy(&arena);
        end(&k);
    }
}

/* An open view of the database, such as the view that a backup holds, blocks the purge of LevelDB's files. */
TEST(lag_grows_while_the_purge_is_blocked_and_returns_to_zero)
{
    conversation k;
    begin(&k, "store.forget_s", "12");
    send_text(&k, (char[]){ "m1" }, (char[]){ CANARY " is what I said" }, sizeof CANARY + 14);
    advance(k.t, STEP_MS);
    assert_int_equal(trio_stat(k.t, 0, STORE_M_FORGET_LAG), 0);
    store_kv_view *view = store_kv_view_new(k.t->kv[0]);
    change(&k, (char[]){ "m2" }, 1, (char[]){ "" });
    advance(k.t, FORGET_S * 1000 + STEP_MS);
    uint64_t lag = trio_stat(k.t, 0, STORE_M_FORGET_LAG);
    store_kv_view_destroy(&view);
    assert_int_equal(trio_stat(k.t, 0, STORE_M_FORGET_LIMIT), FORGET_S * 1000);
    assert_in_range(lag, FORGET_S * 1000, FORGET_S * 1000 + 2 * STEP_MS);
    wait_until_purged(k.t, 0);
    assert_int_equal(trio_stat(k.t, 0, STORE_M_FORGET_LAG), 0);
    end(&k);
}

TEST(idle_store_purges_within_the_deadline)
{
    conversation k;
    char path[160];
    begin(&k, "store.forget_s", "12");
    send_text(&k, (char[]){ "m1" }, (char[]){ CANARY " is what I said" }, sizeof CANARY + 14);
    send_text(&k, (char[]){ "m2" }, (char[]){ "this stays" }, 10);
    /* Wait for the leader's first retention scan, which appends the current time to the Raft log. An idle leader then
     * appends nothing for an hour. */
    advance(k.t, STORE_RETENTION_SCAN_FIRST_MS + 1000);
    uint64_t last = trio_stat(k.t, 0, STORE_M_LAST);
    advance(k.t, FORGET_S * 1000);
    for (size_t i = 0; i < TRIO; i++) { /* with nothing to purge, nothing is written */
        assert_int_equal(trio_stat(k.t, i, STORE_M_LAST), last);
        assert_int_equal(trio_stat(k.t, i, STORE_M_FORGETTING), 0);
        assert_true(files_with(trio_path(k.t, i, path), CANARY) > 0);
    }
    change(&k, (char[]){ "m3" }, 1, (char[]){ "" });
    advance(k.t, 4 * STEP_MS);
    for (size_t i = 0; i < TRIO; i++) {
        wait_until_purged(k.t, i);
        assert_true(files_with(trio_path(k.t, i, path), "this stays") > 0);
    }
    last = trio_stat(k.t, 0, STORE_M_LAST);
    advance(k.t, FORGET_S * 1000);
    assert_int_equal(trio_stat(k.t, 0, STORE_M_LAST), last); /* idle again */
    end(&k);
}

TEST(replica_that_was_down_also_purges)
{
    conversation k;
    begin(&k, "store.forget_s", "12");
    send_text(&k, (char[]){ "m1" }, (char[]){ CANARY " is what I said" }, sizeof CANARY + 14);
    trio_settle(k.t);
    size_t down = (trio_leader(k.t) + 1) % TRIO;
    trio_stop(k.t, down);
    change(&k, (char[]){ "m2" }, 1, (char[]){ "" });
    advance(k.t, 6 * STEP_MS);
    for (size_t i = 0; i < TRIO; i++) {
        if (i != down) {
            wait_until_purged(k.t, i);
        }
    }
    trio_start(k.t, down);
    trio_settle(k.t);
    uint64_t given = 0;
    for (size_t i = 0; i < TRIO; i++) {
        given += i != down ? trio_stat(k.t, i, STORE_M_COPY_SESSIONS) : 0;
    }
    assert_int_equal(given, 1); /* The lagging replica needs a snapshot, because the others have trimmed their logs. */
    wait_until_purged(k.t, down);
    end(&k);
}

/* Restarts the replicas at each step of the purge. */
TEST(purge_continues_after_a_restart)
{
    for (mesh_ms steps = 0; steps < 4; steps++) {
        conversation k;
        begin(&k, "store.forget_s", "12");
        send_text(&k, (char[]){ "m1" }, (char[]){ CANARY " is what I said" }, sizeof CANARY + 14);
        change(&k, (char[]){ "m2" }, 1, (char[]){ "" });
        advance(k.t, steps * STEP_MS);
        for (size_t i = 0; i < TRIO; i++) {
            trio_stop(k.t, i);
        }
        for (size_t i = 0; i < TRIO; i++) {
            trio_start(k.t, i);
        }
        trio_settle(k.t);
        advance(k.t, 3 * STEP_MS);
        for (size_t i = 0; i < TRIO; i++) {
            wait_until_purged(k.t, i);
        }
        end(&k);
    }
}

/* The log then always ends with an entry that removes text. */
TEST(constant_edits_do_not_hold_up_the_purge)
{
    conversation k;
    begin(&k, "store.forget_s", "12");
    send_text(&k, (char[]){ "m1" }, (char[]){ CANARY " is what I said" }, sizeof CANARY + 14);
    advance(k.t, STORE_RETENTION_SCAN_FIRST_MS + 1000);
    change(&k, (char[]){ "m2" }, 1, (char[]){ "other words" });
    const uint64_t edit = k.t->core[trio_leader(k.t)]->fsm->purge_index;
    for (mesh_ms end_at = k.t->now.mono + FORGET_S * 1000; k.t->now.mono < end_at; advance(k.t, 200)) {
        char id[32];
        snprintf(id, sizeof id, "e%lld", (long long)k.t->now.mono);
        change(&k, id, 1, id);
    }
    for (size_t i = 0; i < TRIO; i++) {
        assert_true(store_consensus_first(k.t->core[i]->cons) > edit);
    }
    end(&k);
}

static bool has_renewed(const trio *t)
{
    bool has = false;
    for (size_t i = 0; i < TRIO; i++) {
        has = has || t->core[i]->purge.first != 0;
    }
    return has;
}

/* Deletes one message, then deletes another in the middle of the resulting purge. At that point the followers have
 * chosen where to cut their Raft logs, but the leader has not. The test runs twice: with no write after the second
 * deletion, and with one more message. */
TEST(text_deleted_during_a_purge_is_purged_in_time)
{
    for (unsigned more = 0; more < 2; more++) {
        conversation k;
        begin(&k, "store.forget_s", "12");
        send_text(&k, (char[]){ "m1" }, (char[]){ CANARY " is what I said" }, sizeof CANARY + 14);
        send_text(&k, (char[]){ "m2" }, (char[]){ CANARY " is what I said" }, sizeof CANARY + 14);
        /* Wait for the first retention scan, which appends the current time to the Raft log. The next such append is
         * then an hour away. */
        advance(k.t, STORE_RETENTION_SCAN_FIRST_MS + 1000);
        change(&k, (char[]){ "m3" }, 1, (char[]){ "" });
        while (!has_renewed(k.t)) {
            advance(k.t, 1);
        }
        change(&k, (char[]){ "m4" }, 2, (char[]){ "" });
        if (more > 0) {
            send_text(&k, (char[]){ "m5" }, (char[]){ "this stays" }, 10);
        }
        advance(k.t, FORGET_S * 1000);
        for (size_t i = 0; i < TRIO; i++) {
            const store_core *core = k.t->core[i];
            assert_true(store_consensus_first(core->cons) > core->fsm->purge_index);
            wait_until_purged(k.t, i);
        }
        end(&k);
    }
}
