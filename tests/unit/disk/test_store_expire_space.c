/* Tests that expired messages free their disk space on every replica, even if nothing new is written.
 *
 * The documented retention figures come from this test. Set MESSAGES=100000 to run it with another message count. */
#pragma GCC diagnostic ignored "-Wunused-function" /* not every fixture function is used */
#include "tests/fixtures/replica/three_replicas.h"

#include <dirent.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "mesh/base/rand.h"
#include "store/leader/retention_scan.h"

#define MESSAGES 10000
#define AT_ONCE 200
#define TEXT 200
#define DAY_MS (24LL * 3600 * 1000)
#define FREE_S 120 /* seconds of real time to wait for the space to be freed */

/* Returns the size of LevelDB's files. Excludes the Raft log, whose space is freed by log trimming and not by message
 * expiry. */
static uint64_t size_of(const trio *t, size_t i)
{
    char path[160], file[512];
    uint64_t bytes = 0;
    struct stat st;
    DIR *d = opendir(trio_path(t, i, path));
    assert_non_null(d);
    for (const struct dirent *e; (e = readdir(d)) != NULL;) {
        snprintf(file, sizeof file, "%s/%s", path, e->d_name);
        bytes += strstr(e->d_name, ".raft") == NULL && stat(file, &st) == 0 && S_ISREG(st.st_mode)
                     ? (uint64_t)st.st_size
                     : 0;
    }
    closedir(d);
    return bytes;
}

static void inject(trio *t, Mesh__Msg *msg, char *key)
{
    mesh_buf packed = { 0 };
    size_t leader = trio_leader(t);
    msg->key = key;
    msg->corr = ++t->corr;
    mesh_wire_pack(msg, &packed);
    store_core_message(t->core[leader], TRIO_ROUTER, msg, mesh_buf_slice(&packed), t->now, t->out[leader]);
    mesh_buf_fini(&packed);
}

static void wait_for_last(trio *t)
{
    for (unsigned turn = 0; turn < TRIO_TURNS && t->answered != t->corr; turn++) {
        trio_turn(t);
    }
    assert_int_equal(t->answered, t->corr);
}

/* Attaches bob, so that he gets inbox rows, and sends him messages from ann. */
static void send_messages(trio *t, unsigned messages)
{
    mesh_qid ann, bob, chat;
    mesh_rand rand = { .state = 1 };
    char text[TEXT], id[16];
    assert_int_equal(mesh_qid_make("default", "ann", &ann), MESH_OK);
    assert_int_equal(mesh_qid_make("default", "bob", &bob), MESH_OK);
    mesh_id_direct(ann.s, bob.s, &chat);
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.user = bob.s;
    attach.device = (char[]){ "phone" };
    attach.session = 7;
    attach.fresh = true;
    MESH_MSG(hello, ATTACH, attach, &attach);
    inject(t, &hello, bob.s);
    trio_settle(t);
    Mesh__Send send = MESH__SEND__INIT;
    send.user = ann.s;
    send.chat = chat.s;
    send.peer = bob.s;
    send.client_msg_id = id;
    send.body = (ProtobufCBinaryData){ sizeof text, (uint8_t *)text };
    for (unsigned i = 0; i < messages; i++) {
        snprintf(id, sizeof id, "m%u", i);
        for (size_t c = 0; c < sizeof text; c++) {
            text[c] = (char)(' ' + (char)mesh_rand_below(&rand, 95));
        }
        MESH_MSG(msg, SEND, send, &send);
        inject(t, &msg, chat.s);
        if (i % AT_ONCE == AT_ONCE - 1 || i == messages - 1) {
            wait_for_last(t);
        }
    }
}

/* Advances time in steps that are too short to trigger an election. */
static void advance(trio *t, mesh_ms ms)
{
    for (mesh_ms end = t->now.mono + ms; t->now.mono < end;) {
        t->now.mono += 45;
        t->now.wall += 45;
        trio_turn(t);
    }
}

TEST(expired_messages_free_disk_space)
{
    char root[64] = "/tmp/parley-space.XXXXXX", command[96];
    const char *asked = getenv("MESSAGES");
    unsigned messages = asked != NULL ? (unsigned)strtoul(asked, NULL, 10) : MESSAGES;
    uint64_t before[TRIO], after[TRIO];
    assert_non_null(mkdtemp(root));
    trio *t = trio_new(root);
    assert_int_equal(mesh_conf_set(t->conf, "store.log_trail_kib", "16"), MESH_OK);
    assert_int_equal(mesh_conf_set(t->conf, "store.keep_days", "1"), MESH_OK);
    for (size_t i = 0; i < TRIO; i++) {
        trio_start(t, i);
    }
    trio_settle(t);
    send_messages(t, messages);
    trio_settle(t);
    for (size_t i = 0; i < TRIO; i++) {
        before[i] = size_of(t, i);
    }
    for (unsigned day = 0; day < 2; day++) {
        t->now.wall += DAY_MS;
        advance(t, STORE_RETENTION_SCAN_FIRST_MS);
    }
    /* Every message expires except the chat's last entry, which is kept without its text. */
    const uint64_t gone = messages - 1;
    size_t leader = trio_leader(t);
    for (unsigned turn = 0; turn < TRIO_TURNS && trio_stat(t, leader, STORE_M_TRIMMED) < gone; turn++) {
        trio_turn(t); /* keep running, because inbox rows are trimmed after the messages expire */
    }
    assert_int_equal(trio_stat(t, leader, STORE_M_EXPIRED), gone);
    assert_int_equal(trio_stat(t, leader, STORE_M_TRIMMED), gone);
    mesh_ms end = mesh_clock_now().mono + FREE_S * 1000;
    for (size_t i = 0; i < TRIO; i++) {
        while ((after[i] = size_of(t, i)) > before[i] / 5 && mesh_clock_now().mono < end) {
            usleep(100000);
        }
        print_message("%u messages: store%zu had %.1f MiB, has %.1f MiB\n", messages, i + 1,
                      (double)before[i] / 1048576, (double)after[i] / 1048576);
        assert_true(after[i] <= before[i] / 5);
    }
    trio_destroy(t);
    snprintf(command, sizeof command, "rm -rf %s", root);
    assert_int_equal(system(command), 0);
}
