/* Seeds for messages between stores and for their rows. In the seeds for fuzz_store.c, the first byte of a chunk is
 * sender + 4 * steps. Senders 1 and 2 are the other stores, and each step advances the clock by 20 ms. */
#include <string.h>

#include "store.pb-c.h"
#include "store/apply/cold/cold_block.h"
#include "store/kv/kv_rows.h"
#include "tests/fuzz/cold_history.h"
#include "tests/fuzz/seeds.h"

/* ---- stores of a shard ---- */

static void chunk_replica(mesh_buf *out, const char *head, Mesh__Replica *word)
{
    MESH_MSG(msg, REPLICA, replica, word);
    seeds_chunk_msg(out, head, &msg);
}

/* Appends chunks in which both peers report that they have no data, so that the fuzzed store bootstraps the Raft
 * group. */
void seeds_empty_stores(mesh_buf *out)
{
    Mesh__Replica word = MESH__REPLICA__INIT;
    word.state = MESH__REPLICA_STATE__REPLICA_EMPTY;
    chunk_replica(out, "\1", &word);
    chunk_replica(out, "\2", &word);
}

static void chunk_hold(mesh_buf *out, const char *head, uint64_t index)
{
    Mesh__StateHold hold = MESH__STATE_HOLD__INIT;
    hold.index = index;
    MESH_MSG(msg, STATE_HOLD, state_hold, &hold);
    seeds_chunk_msg(out, head, &msg);
}

/* Writes seeds in which a peer joins the group, confirms entries, has a full and stalled disk, and then restarts with a
 * shorter log than it had confirmed. */
void seeds_replicas(mesh_buf *out)
{
    Mesh__Replica word = MESH__REPLICA__INIT;
    Mesh__Confirmed of[2] = { MESH__CONFIRMED__INIT, MESH__CONFIRMED__INIT }, *confirmed[] = { &of[0], &of[1] };
    Mesh__Raft raft = MESH__RAFT__INIT;
    seeds_empty_stores(out);
    word.state = MESH__REPLICA_STATE__REPLICA_JOINING;
    word.raft_id = 2;
    word.asks = 1;
    chunk_replica(out, "\101", &word);
    chunk_hold(out, "\1", 1);
    chunk_hold(out, "\2", 5);
    raft.from = 2;
    raft.to = 1;
    raft.from_address = "store2.0000000000000002";
    raft.kind = MESH__RAFT_KIND__RAFT_APPENDED;
    for (unsigned i = 1; i <= 8; i++) {
        MESH_MSG(msg, RAFT, raft, &raft);
        raft.term = 2;
        raft.index = i;
        seeds_chunk_msg(out, "\101", &msg);
    }
    word.state = MESH__REPLICA_STATE__REPLICA_MEMBER;
    word.term = 2;
    word.last_index = 8;
    word.confirmed = confirmed;
    word.n_confirmed = 2;
    of[0].raft_id = 1;
    of[0].index = 3;
    of[1].raft_id = 2;
    of[1].index = 6;
    chunk_replica(out, "\101", &word);
    word.low_space = word.disk_stalled = word.slow_reads = 1;
    word.applied = 2;
    word.apply_lag_ms = 9000;
    chunk_replica(out, "\101", &word);
    chunk_hold(out, "\1", 0);
    word.last_index = 4;
    word.asks = 0;
    chunk_replica(out, "\101", &word);
    seeds_put(out->data, out->size);
    of[0].index = 1000; /* beyond the fuzzed store's log, so that it appears to have lost entries */
    chunk_replica(out, "\101", &word);
    seeds_put_buf(out);
}

/* Writes seeds in which the fuzzed store joins a Raft group. A peer reports first that the store is not a voter, and
 * then that the store must quarantine its data. */
void seeds_followers(mesh_buf *out)
{
    Mesh__Replica word = MESH__REPLICA__INIT;
    word.state = MESH__REPLICA_STATE__REPLICA_MEMBER;
    word.raft_id = 2;
    word.term = 3;
    word.last_index = 10;
    word.asks = 1;
    chunk_replica(out, "\1", &word);
    word.no_vote = 1;
    chunk_replica(out, "\101", &word);
    Mesh__Raft raft = MESH__RAFT__INIT;
    raft.from = 2;
    raft.to = 1;
    raft.from_address = "store2.0000000000000002";
    raft.kind = MESH__RAFT_KIND__RAFT_APPEND;
    raft.term = 3;
    MESH_MSG(msg, RAFT, raft, &raft);
    seeds_chunk_msg(out, "\101", &msg);
    raft.kind = MESH__RAFT_KIND__RAFT_VOTE;
    raft.term = 4;
    raft.index = 10;
    raft.index_term = 3;
    seeds_chunk_msg(out, "\101", &msg);
    seeds_put(out->data, out->size);
    word.no_vote = 0;
    word.stale_id = 1;
    word.term = 5;
    chunk_replica(out, "\101", &word);
    seeds_put_buf(out);
}

/* ---- confirmed indexes ---- */

static void put_confirmed_row(mesh_buf *out, size_t n, uint64_t *ids)
{
    uint64_t indexes[] = { 1, 2, 300, 4 };
    Store__ConfirmedRow row = STORE__CONFIRMED_ROW__INIT;
    mesh_buf value = { 0 };
    row.n_raft_ids = row.n_indexes = n;
    row.raft_ids = ids;
    row.indexes = indexes;
    mesh_wire_pack(&row, &value);
    mesh_buf_put(out, "\10", 1); /* makes fuzz_raft.c restart with this row */
    seeds_chunk(out, NULL, value.data, value.size);
    seeds_chunk(out, "\6", "\1\2\2\3\4\1\5\1", 8);
    seeds_chunk(out, "\0", "", 0);
    seeds_put_buf(out);
    mesh_buf_fini(&value);
}

void seeds_confirmed(const char *dir, mesh_buf *out)
{
    seeds_begin(dir, "raft");
    seeds_skip_to(50); /* files 00 to 49 are reserved for inputs found by fuzzing */
    put_confirmed_row(out, 3, (uint64_t[]){ 1, 2, 3 });
    put_confirmed_row(out, 4, (uint64_t[]){ 2, 9, 3, 8 });
    put_confirmed_row(out, 4, (uint64_t[]){ 2, 3, 2, 2 });
    put_confirmed_row(out, 0, NULL);
}

/* ---- snapshot transfer ---- */

static void row(mesh_buf *rows, const char *key, size_t key_size, const char *value)
{
    store_kv_rows_put(rows, (mesh_slice){ (const uint8_t *)key, key_size },
                      (mesh_slice){ (const uint8_t *)value, strlen(value) });
}

static void put_asks(mesh_buf *out)
{
    for (unsigned i = 1; i <= 4; i++) {
        Mesh__StateAsk ask = MESH__STATE_ASK__INIT;
        ask.cluster = i < 4 ? "parley" : "elsewhere";
        ask.wanted = 5;
        ask.window = i;
        ask.session = i == 2 ? 2 : 0;
        ask.chunk = i < 3 ? 1 : i;
        MESH_MSG(msg, STATE_ASK, state_ask, &ask);
        msg.corr = i < 3 ? 1 : i;
        seeds_chunk_msg(out, "\1", &msg);
    }
    Mesh__StateDone done = MESH__STATE_DONE__INIT;
    done.session = 2;
    MESH_MSG(msg, STATE_DONE, state_done, &done);
    seeds_chunk_msg(out, "\1", &msg);
    for (unsigned i = 0; i < 3; i++) {
        Mesh__StateHold hold = MESH__STATE_HOLD__INIT;
        hold.shard = i == 1;
        hold.index = 7 * (2 - i);
        MESH_MSG(word, STATE_HOLD, state_hold, &hold);
        word.key = i == 0 ? "x" : "";
        seeds_chunk_msg(out, "\1", &word);
    }
}

void seeds_states(const char *dir, mesh_buf *out)
{
    mesh_buf rows = { 0 };
    seeds_begin(dir, "state");
    row(&rows, "a", 1, "1");
    row(&rows, "b", 1, "");
    seeds_chunk(out, "\0", rows.data, rows.size);
    seeds_chunk(out, "\0", rows.data, rows.size);
    seeds_put_buf(out);
    put_asks(out);
    seeds_put_buf(out);
    for (unsigned i = 1; i <= 2; i++) {
        mesh_buf_clear(&rows);
        if (i == 1) {
            row(&rows, "\0A", 2, "\10\7");
        }
        row(&rows, i == 1 ? "c" : "m", 1, "value");
        Mesh__StateChunk body = MESH__STATE_CHUNK__INIT;
        body.session = 9;
        body.chunk = i;
        body.index = 7;
        body.rows = (ProtobufCBinaryData){ rows.size, rows.data };
        body.last = i == 2;
        MESH_MSG(msg, STATE_CHUNK, state_chunk, &body);
        seeds_chunk_msg(out, "\3", &msg);
        seeds_put(out->data, out->size);
    }
    seeds_chunk(out, "\4", "\24", 1);
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = 202;
    MESH_MSG(msg, FAULT, fault, &fault);
    seeds_chunk_msg(out, "\3", &msg);
    seeds_put_buf(out);
    mesh_buf_fini(&rows);
}

/* ---- encryption keys ---- */

static void chunk_request(mesh_buf *out, Mesh__KeysRequest__BodyCase type, void *body)
{
    mesh_buf packed = { 0 };
    Mesh__KeysRequest request = MESH__KEYS_REQUEST__INIT;
    request.body_case = type;
    request.keys_set = body; /* all bodies share one union */
    mesh_wire_pack(&request, &packed);
    seeds_chunk(out, NULL, packed.data, packed.size);
    mesh_buf_fini(&packed);
}

void seeds_keys(const char *dir)
{
    char *values[] = { "one", "two" };
    Mesh__DeviceUpload put = MESH__DEVICE_UPLOAD__INIT;
    Mesh__DeviceAddress address = MESH__DEVICE_ADDRESS__INIT;
    Mesh__DeviceMessage message = MESH__DEVICE_MESSAGE__INIT;
    Mesh__KeysRecipient to = MESH__KEYS_RECIPIENT__INIT;
    Mesh__BackupKey key = MESH__BACKUP_KEY__INIT;
    Mesh__KeysSet set = MESH__KEYS_SET__INIT;
    Mesh__KeysQuery query = MESH__KEYS_QUERY__INIT;
    Mesh__KeysClaim claim = MESH__KEYS_CLAIM__INIT;
    Mesh__KeysSend send = MESH__KEYS_SEND__INIT;
    Mesh__KeysSync sync = MESH__KEYS_SYNC__INIT;
    Mesh__KeysBackup backup = MESH__KEYS_BACKUP__INIT;
    Mesh__KeysRestore restore = MESH__KEYS_RESTORE__INIT;
    address.user = to.user = "ann";
    put.id = address.device = message.device = sync.device = "phone";
    set.identity = put.keys = put.fallback_key = message.body = key.session = key.data = values[0];
    put.one_time_keys = restore.sessions = values;
    put.n_one_time_keys = restore.n_sessions = 2;
    set.put = (Mesh__DeviceUpload *[]){ &put };
    claim.devices = (Mesh__DeviceAddress *[]){ &address };
    to.messages = (Mesh__DeviceMessage *[]){ &message };
    send.to = (Mesh__KeysRecipient *[]){ &to };
    backup.keys = (Mesh__BackupKey *[]){ &key };
    set.n_put = claim.n_devices = to.n_messages = send.n_to = backup.n_keys = 1;
    sync.counter = sync.ack = 1;

    mesh_buf out = { 0 };
    seeds_begin(dir, "keys");
    chunk_request(&out, MESH__KEYS_REQUEST__BODY_KEYS_SET, &set);
    chunk_request(&out, MESH__KEYS_REQUEST__BODY_KEYS_QUERY, &query);
    chunk_request(&out, MESH__KEYS_REQUEST__BODY_KEYS_CLAIM, &claim);
    chunk_request(&out, MESH__KEYS_REQUEST__BODY_KEYS_SEND, &send);
    chunk_request(&out, MESH__KEYS_REQUEST__BODY_KEYS_SYNC, &sync);
    chunk_request(&out, MESH__KEYS_REQUEST__BODY_KEYS_BACKUP, &backup);
    chunk_request(&out, MESH__KEYS_REQUEST__BODY_KEYS_RESTORE, &restore);
    seeds_put_buf(&out);
    mesh_buf_fini(&out);
}

/* ---- cold storage ---- */

void seeds_cold_blocks(const char *dir)
{
    mesh_buf out = { 0 };
    uint8_t bytes[STORE_COLD_KEY_SIZE] = { 0x10, 2, 0x10, 3 }; /* two entries that have only a seq */
    Store__ColdBlock block = STORE__COLD_BLOCK__INIT;
    Store__ColdBlockRow row = STORE__COLD_BLOCK_ROW__INIT;
    seeds_begin(dir, "cold_block");
    block.entries = (ProtobufCBinaryData[]){ { 2, bytes }, { 2, bytes + 2 } };
    block.hashes = (uint64_t[]){ 7, 0 };
    block.n_entries = block.n_hashes = 2;
    store_cold_block_pack(&block, &out);
    seeds_put_buf(&out);
    row.first_seq = 2;
    row.last_seq = 17;
    row.key = (ProtobufCBinaryData){ sizeof bytes, bytes };
    row.counted = (ProtobufCBinaryData){ 2, bytes };
    mesh_wire_pack(&row, &out);
    seeds_put_buf(&out);
    mesh_buf_puts(&out, "01JGFJJZ00ABCDEFGHJKMNPQRS");
    seeds_put_buf(&out);
    mesh_buf_puts(&out, "01941f29-7c00-7abc-9def-0123456789ab");
    seeds_put_buf(&out);
    mesh_buf_puts(&out, "01941F297C007ABCBDEF0123456789AB");
    seeds_put_buf(&out);
    mesh_buf_puts(&out, "7zzzzzzzzzzzzzzzzzzzzzzzzz"); /* the latest time */
    seeds_put_buf(&out);
    mesh_buf_fini(&out);
}

typedef struct history_step {
    fuzz_history_step type;
    uint8_t a, b, c;
    const char *text;
} history_step;

/* The IDs are from the first minutes of the chat. */
static const history_step retries[] = {
    { FUZZ_HISTORY_SEND, 0, 0, 1, "old\nhi" },
    { FUZZ_HISTORY_SEND, 0, 128, 1, "\nhi" },
    { FUZZ_HISTORY_SEND, 1, 128, 9, "\nhi" },
    { FUZZ_HISTORY_OFFLOAD, 1, 0, 2, "" },
    { FUZZ_HISTORY_FINALIZE, 0, 0, 0, "" },
    { FUZZ_HISTORY_SEND, 1, 0, 20, "01a3185c-5000-7abc-9def-0123456789ab\nhi" },
    { FUZZ_HISTORY_SEND, 2, 0, 20, "01A3185C50017ABC9DEF0123456789AB\nhi" },
    { FUZZ_HISTORY_SEND, 4, 128, 1, "\nwith a file" },
    { FUZZ_HISTORY_SEND, 2, 255, 1, "\nfrom a fast clock" },
    { FUZZ_HISTORY_SEND, 3, 100, 30, "\nfrom a slow clock" },
    { FUZZ_HISTORY_SEND, 3, 128, 1, "\nlast" },
    { FUZZ_HISTORY_OFFLOAD, 5, 0, 4, "" },
    { FUZZ_HISTORY_SEND, 1, 0, 0, "01a3185c-5000-7abc-9def-000000000000\nnew, at an old time" },
    { FUZZ_HISTORY_OFFLOAD, 2, 0, 4, "" },
    { FUZZ_HISTORY_OFFLOAD, 2, 0, 7, "" },
    { FUZZ_HISTORY_RETRY, 0, 0, 4, "" },
    { FUZZ_HISTORY_RETRY, 0, 0, 8, "" },
    { FUZZ_HISTORY_RETRY, 0, 0, 3, "" },
    { .text = NULL },
};

static const history_step searches[] = {
    { FUZZ_HISTORY_FINALIZE, 0, 0, 0, "" },
    { FUZZ_HISTORY_SEND, 5, 128, 1, "\nNew York, \xe7\x94\xa8 zoom" },
    { FUZZ_HISTORY_FILL, 0, 128, 5, "a" },
    { FUZZ_HISTORY_FILL, 2, 0, 5, "b" },
    { FUZZ_HISTORY_SEND, 1, 128, 1, "\nnew" },
    { FUZZ_HISTORY_INDEX, 0, 0, 0, "" },
    { FUZZ_HISTORY_SEARCH, 0, 0, 0, "new\nyork" },
    { FUZZ_HISTORY_OFFLOAD, 9, 0, 2, "" },
    { FUZZ_HISTORY_OFFLOAD, 63, 0, 129, "" },
    { FUZZ_HISTORY_PACK, 1, 0, 0, "" },
    { FUZZ_HISTORY_SEARCH, 13, 0, 0, "" },
    { FUZZ_HISTORY_SEARCH, 16, 64, 66, "" },
    { FUZZ_HISTORY_SEARCH, 0, 65, 66, "b" }, /* only the second filter has these times */
    { FUZZ_HISTORY_EXPORT, 3, 0, 0, "" },
    { FUZZ_HISTORY_EDIT, 0, 0, 3, "changed" },
    /* The edit has recalled a block and dropped the pack. */
    { FUZZ_HISTORY_SEARCH, 0, 0, 0, "changed" },
    { .text = NULL },
};

/* The first filter has the format 1, one byte of bits, a time and a target. The second is malformed. */
static const history_step altered_packs[] = {
    { FUZZ_HISTORY_FINALIZE, 0, 0, 0, "" },
    { FUZZ_HISTORY_FILL, 0, 128, 1, "a" },
    { FUZZ_HISTORY_INDEX, 0, 0, 0, "" },
    { FUZZ_HISTORY_PACK, 0, 0, 0, "" },
    { FUZZ_HISTORY_ALTER, 0, 0, 0,
      "\x10\1\x1a\1\1\x38\1\x28\1\x22\x20"
      "\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1\1" },
    { FUZZ_HISTORY_SEARCH, 9, 1, 0, "b" },
    { FUZZ_HISTORY_EXPORT, 1, 0, 0, "" },
    { FUZZ_HISTORY_RECALL, 0, 0, 0, "" },
    { FUZZ_HISTORY_PACK, 0, 0, 0, "" },
    { FUZZ_HISTORY_ALTER, 0, 1, 0, "\x1a\x7f" },
    { FUZZ_HISTORY_SEARCH, 9, 0, 0, "b" },
    { FUZZ_HISTORY_RECALL, 0, 1, 0, "" },
    { .text = NULL },
};

void seeds_cold_histories(const char *dir)
{
    const history_step *const seeds[] = { retries, searches, altered_packs };
    mesh_buf out = { 0 }, chunk = { 0 };
    seeds_begin(dir, "cold_history");
    for (size_t i = 0; i < sizeof seeds / sizeof *seeds; i++) {
        for (const history_step *s = seeds[i]; s->text != NULL; s++) {
            const uint8_t head[] = { (uint8_t)s->type, s->a, s->b, s->c };
            mesh_buf_clear(&chunk);
            mesh_buf_put(&chunk, head, sizeof head);
            mesh_buf_puts(&chunk, s->text);
            seeds_chunk(&out, NULL, chunk.data, chunk.size);
        }
        seeds_put_buf(&out);
    }
    mesh_buf_fini(&chunk);
    mesh_buf_fini(&out);
}
