/* Seeds for fuzz_replicas.c. */
#include "store.pb-c.h"
#include "store/kv/key.h"
#include "store/kv/kv_rows.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/replicas.h"
#include "tests/fuzz/seeds.h"

#define ANN "default/ann"
#define BOB "default/bob"
#define CHAT "default/g:1" /* of seeds_log_group */
#define ROOT 2             /* the seq of its first message */
#define UNDECODABLE 0xff

enum { LEADER = 0, FIRST = 1, SECOND = 2, ALL = 7 };

static void chunk_step(mesh_buf *out, fuzz_replicas_step step, uint8_t stores, mesh_slice data)
{
    const char head = (char)step;
    mesh_buf rest = { 0 };
    mesh_buf_put(&rest, &stores, 1);
    mesh_buf_put(&rest, data.data, data.size);
    seeds_chunk(out, &head, rest.data, rest.size);
    mesh_buf_fini(&rest);
}

static void chunk_packed(mesh_buf *out, fuzz_replicas_step step, uint8_t stores, const void *message)
{
    mesh_buf packed = { 0 };
    mesh_wire_pack(message, &packed);
    chunk_step(out, step, stores, mesh_buf_slice(&packed));
    mesh_buf_fini(&packed);
}

static void chunk_wait(mesh_buf *out)
{
    chunk_step(out, FUZZ_REPLICAS_WAIT, LEADER, fuzz_slice(".."));
}

static void from_router(void *out, const Mesh__Msg *msg)
{
    chunk_packed(out, FUZZ_REPLICAS_ROUTER, LEADER, msg);
}

static void chunk_lease(mesh_buf *out)
{
    Mesh__Lease lease = MESH__LEASE__INIT;
    lease.router = "router1";
    lease.boot = 7;
    lease.level = STORE_GROUP_LEVEL;
    MESH_MSG(msg, LEASE, lease, &lease);
    from_router(out, &msg);
}

static void begin(mesh_buf *out)
{
    chunk_lease(out);
    seeds_log_group(from_router, out);
}

static void chunk_command(mesh_buf *out, Mesh__OperateOp op, uint8_t stores)
{
    Mesh__Operate command = MESH__OPERATE__INIT;
    command.op = op;
    if (op == MESH__OPERATE_OP__OPERATE_REPLACE) {
        command.chat = CHAT;
        command.seq = ROOT;
    } else if (op == MESH__OPERATE_OP__OPERATE_REBUILD) {
        command.source = "store1";
    }
    MESH_MSG(msg, OPERATE, operate, &command);
    msg.corr = 11;
    chunk_packed(out, FUZZ_REPLICAS_OPERATOR, stores, &msg);
}

static void chunk_check(mesh_buf *out)
{
    chunk_command(out, MESH__OPERATE_OP__OPERATE_CHECK, LEADER);
    chunk_wait(out);
}

static void chunk_spoil(mesh_buf *out, uint8_t stores, uint8_t table, uint8_t row)
{
    const uint8_t data[] = { table, row, UNDECODABLE };
    chunk_wait(out); /* a restart would otherwise apply the last entries again, and halt */
    chunk_step(out, FUZZ_REPLICAS_SPOIL, stores, (mesh_slice){ data, sizeof data });
    chunk_lease(out);
}

static void put_intact(mesh_buf *out)
{
    begin(out);
    seeds_log_thread(from_router, out);
    seeds_log_removals(from_router, out);
    chunk_check(out);
    seeds_put_buf(out);
}

/* The second check finds the difference that the first has listed. */
static void put_difference(mesh_buf *out)
{
    begin(out);
    chunk_spoil(out, SECOND, STORE_TABLE_MEMBER, 0);
    chunk_check(out);
    chunk_check(out);
    chunk_command(out, MESH__OPERATE_OP__OPERATE_CUT_LOG, LEADER);
    chunk_command(out, MESH__OPERATE_OP__OPERATE_REBUILD, SECOND);
    seeds_put_buf(out);
}

static void put_bad_message(mesh_buf *out)
{
    begin(out);
    seeds_log_thread(from_router, out);
    chunk_spoil(out, ALL, STORE_TABLE_ENTRY, ROOT - 1);
    chunk_check(out);
    seeds_log_removals(from_router, out);
    chunk_command(out, MESH__OPERATE_OP__OPERATE_REPLACE, LEADER);
    chunk_check(out);
    seeds_put_buf(out);
}

static void put_bad_derived_row(mesh_buf *out)
{
    begin(out);
    seeds_log_thread(from_router, out);
    chunk_spoil(out, ALL, STORE_TABLE_ACTIVE_THREADS, 0);
    chunk_check(out);
    seeds_put_buf(out);
}

/* Whichever store leads, a follower meets the row in a log entry, or the leader meets it first. */
static void put_halt(mesh_buf *out, uint8_t stores)
{
    begin(out);
    chunk_spoil(out, stores, STORE_TABLE_ENTRY, ROOT - 1);
    seeds_log_thread(from_router, out);
    chunk_wait(out);
    seeds_put_buf(out);
}

static void chunk_write(mesh_buf *out, uint8_t stores, Mesh__Msg *msg, char *key)
{
    msg->corr = msg->epoch = 1;
    msg->key = key;
    chunk_packed(out, FUZZ_REPLICAS_ROUTER, stores, msg);
}

static void chunk_send(mesh_buf *out, char *user, char *chat, uint64_t reply_to)
{
    Mesh__Send send = MESH__SEND__INIT;
    send.user = user;
    send.chat = chat;
    send.client_msg_id = "m";
    send.content_type = "text/plain";
    send.body = (ProtobufCBinaryData){ 2, (uint8_t *)"hi" };
    send.reply_to = reply_to;
    MESH_MSG(msg, SEND_MORE, send_more, &send);
    chunk_write(out, LEADER, &msg, chat);
}

/* A message from another shard, which shares its log entry with the next write. */
static void chunk_delivery(mesh_buf *out)
{
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.chat = "default/g:2";
    entry.kind = MESH__ENTRY_KIND__ENTRY_TEXT;
    entry.sender = BOB;
    entry.seq = entry.count = entry.id = 1;
    Mesh__Recipient to = MESH__RECIPIENT__INIT;
    to.user = ANN;
    Mesh__Append append = MESH__APPEND__INIT;
    append.entry = &entry;
    append.users = (Mesh__Recipient *[]){ &to };
    append.n_users = 1;
    MESH_MSG(msg, APPEND, append, &append);
    chunk_write(out, FUZZ_REPLICAS_HOLD, &msg, ANN);
}

static void chunk_post_rule(mesh_buf *out, uint8_t stores, Mesh__Role role, char *id)
{
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.post = role;
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    edit.user = ANN;
    edit.chat = CHAT;
    edit.client_msg_id = id;
    edit.op = MESH__EDIT_OP__EDIT_RULES;
    edit.rules = &rules;
    MESH_MSG(msg, CHAT_EDIT_MORE, chat_edit_more, &edit);
    chunk_write(out, stores, &msg, CHAT);
}

/* The second reply needs the bad row only after the write before it. */
static void put_screened_replies(mesh_buf *out)
{
    begin(out);
    chunk_send(out, ANN, CHAT, 0); /* a bad last entry would fail every request before its trial */
    chunk_spoil(out, ALL, STORE_TABLE_ENTRY, ROOT - 1);
    chunk_check(out);
    chunk_delivery(out);
    chunk_send(out, BOB, CHAT, ROOT);
    chunk_post_rule(out, LEADER, MESH__ROLE__ROLE_ADMIN, "close");
    chunk_post_rule(out, FUZZ_REPLICAS_HOLD, MESH__ROLE__ROLE_MEMBER, "open");
    chunk_send(out, BOB, CHAT, ROOT);
    seeds_put_buf(out);
}

static void put_bad_subscriber(mesh_buf *out)
{
    Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
    create.user = ANN;
    create.chat = CHAT;
    create.client_msg_id = create.name = "news";
    create.members = (char *[]){ BOB };
    create.n_members = 1;
    create.channel = true;
    MESH_MSG(msg, CHAT_CREATE, chat_create, &create);
    chunk_lease(out);
    chunk_write(out, LEADER, &msg, CHAT);
    chunk_spoil(out, ALL, STORE_TABLE_SUBSCRIBER, 0);
    chunk_check(out);
    chunk_send(out, ANN, CHAT, 0);
    chunk_wait(out);
    seeds_put_buf(out);
}

static void put_local_rows(mesh_buf *out)
{
    store_key key;
    store_key_entry(&key, mesh_id_slot(mesh_conf_hash_key(fuzz_conf_nodes()), CHAT), CHAT, ROOT);
    ProtobufCBinaryData bytes = { key.size, key.data };
    Mesh__RowDifference difference = MESH__ROW_DIFFERENCE__INIT;
    difference.key = bytes;
    difference.nodes = (char *[]){ "store1", "store2" };
    difference.hashes = (uint64_t[]){ 1, 0 };
    difference.n_nodes = difference.n_hashes = 2;
    Mesh__Check check = MESH__CHECK__INIT;
    check.running = check.urgent = check.compares = check.lists = true;
    check.until = bytes;
    check.differences = (Mesh__RowDifference *[]){ &difference };
    Store__FindingsRow findings = STORE__FINDINGS_ROW__INIT;
    findings.bad_rows = &bytes;
    findings.damage = "000005.ldb";
    Mesh__BadRows told = MESH__BAD_ROWS__INIT;
    told.keys = &bytes;
    check.n_differences = findings.n_bad_rows = told.n_keys = 1;

    Mesh__CheckResult result = MESH__CHECK_RESULT__INIT;
    mesh_buf list = { 0 };
    store_kv_rows_put(&list, store_key_slice(&key), fuzz_slice("8 bytes."));
    result.comparable = result.complete = true;
    result.end = result.digest = bytes;
    result.list = (ProtobufCBinaryData){ list.size, list.data };

    begin(out);
    chunk_packed(out, FUZZ_REPLICAS_BAD_ROWS, ALL, &told);
    chunk_packed(out, FUZZ_REPLICAS_RESULT, FIRST | SECOND, &result);
    chunk_packed(out, FUZZ_REPLICAS_FINDINGS_ROW, FIRST, &findings);
    chunk_packed(out, FUZZ_REPLICAS_CHECK_ROW, ALL, &check);
    chunk_wait(out);
    mesh_buf_fini(&list);
    seeds_put_buf(out);
}

void seeds_row_checks(const char *dir, mesh_buf *out)
{
    seeds_begin(dir, "replicas");
    put_intact(out);
    put_difference(out);
    put_bad_message(out);
    put_bad_derived_row(out);
    put_halt(out, FIRST);
    put_halt(out, SECOND);
    put_local_rows(out);
    put_screened_replies(out);
    put_bad_subscriber(out);
}
