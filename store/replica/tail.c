/* Serves, fetches and stores the committed entries that follow a snapshot. */
#include "store/replica/tail.h"

#include <string.h>

#include "mesh/wire/wire.h"

#define ENTRIES_MAX 1024 /* entries per response */
#define DROP_MAX 16      /* rows deleted per call */

/* ---- serving ---- */

void store_tail_read(store_consensus *cons, mesh_arena *arena, Mesh__TailEntries *body)
{
    mesh_buf row = { 0 };
    size_t bytes = 0;
    store_command command = { .index = body->after };
    mesh_err err;
    body->entries = mesh_arena_alloc(arena, ENTRIES_MAX * sizeof *body->entries);
    while ((err = store_consensus_next_command(cons, command.index, &row, &command)) == MESH_OK) {
        bytes += command.payload.size;
        if (body->n_entries == ENTRIES_MAX || (body->n_entries > 0 && bytes > STORE_TAIL_BYTES)) {
            body->more = true;
            break;
        }
        Mesh__TailEntry *entry = mesh_arena_alloc(arena, sizeof *entry);
        mesh__tail_entry__init(entry);
        entry->index = command.index;
        entry->term = command.term;
        entry->payload.len = command.payload.size;
        entry->payload.data = mesh_arena_alloc_uninit(arena, command.payload.size + 1);
        memcpy(entry->payload.data, command.payload.data, command.payload.size);
        body->entries[body->n_entries++] = entry;
    }
    body->gone = body->n_entries == 0 && err != MESH_AGAIN;
    mesh_buf_fini(&row);
}

void store_tail_serve(store_consensus *cons, mesh_peer to, uint64_t corr, const Mesh__TailAsk *ask, mesh_arena *arena,
                      mesh_out *out)
{
    Mesh__TailEntries body = MESH__TAIL_ENTRIES__INIT;
    body.after = ask->after;
    body.gone = true;
    if (cons != NULL) {
        store_tail_read(cons, arena, &body);
    }
    MESH_MSG(msg, TAIL_ENTRIES, tail_entries, &body);
    msg.corr = corr;
    mesh_out_put(out, to, &msg);
}

/* ---- fetching ---- */

mesh_ms store_tail_ask(store_tail_request *request, const mesh_peer *peers, size_t n, uint64_t after, mesh_time now,
                       mesh_out *out)
{
    if (now.mono < request->due) {
        return request->due;
    }
    if (request->corr != 0) {
        request->failures++;
        request->source++;
    }
    Mesh__TailAsk ask = MESH__TAIL_ASK__INIT;
    ask.after = request->after = after;
    MESH_MSG(msg, TAIL_ASK, tail_ask, &ask);
    msg.corr = request->corr = ++request->sent;
    request->peer = peers[request->source % n];
    request->due = now.mono + STORE_TAIL_TIMEOUT_MS;
    mesh_out_put(out, request->peer, &msg);
    return request->due;
}

bool store_tail_is_valid(const Mesh__TailEntries *body)
{
    uint64_t index = body->after;
    for (size_t i = 0; i < body->n_entries; i++) {
        const Mesh__TailEntry *entry = body->entries[i];
        if (entry->index <= index || entry->index > INT64_MAX || entry->term == 0 ||
            entry->payload.len > STORE_LOG_ENTRY_MAX) {
            return false;
        }
        index = entry->index;
    }
    return body->n_entries <= ENTRIES_MAX && !(body->gone && body->n_entries > 0);
}

mesh_err store_tail_receive(store_tail_request *request, mesh_peer from, const Mesh__Msg *msg, uint64_t after,
                            mesh_time now)
{
    const Mesh__TailEntries *body = msg->tail_entries;
    if (!store_tail_is_valid(body)) {
        return MESH_MALFORMED;
    }
    if (request->corr == 0 || msg->corr != request->corr || from != request->peer || body->after != request->after) {
        return MESH_AGAIN;
    }
    request->corr = 0;
    request->due = body->more && body->n_entries > 0 ? now.mono : now.mono + STORE_TAIL_POLL_MS;
    if (body->n_entries == 0) {
        request->source++;
        request->failures += body->gone ? STORE_TAIL_TRIES : 0;
        return MESH_AGAIN;
    }
    request->failures = 0;
    return body->after == after ? MESH_OK : MESH_AGAIN;
}

bool store_tail_exhausted(const store_tail_request *request, size_t n)
{
    return request->failures >= n * STORE_TAIL_TRIES;
}

/* ---- the stored rows ---- */

static const uint8_t prefix[2] = { 0, STORE_KEY_TAIL };

static void key_of(store_key *key, uint64_t index)
{
    uint8_t bytes[sizeof prefix + 8];
    memcpy(bytes, prefix, sizeof prefix);
    mesh_put_u64be(bytes + sizeof prefix, index);
    store_key_from(key, (mesh_slice){ bytes, sizeof bytes });
}

static store_kv_iter *rows_from(store_kv *kv, uint64_t index)
{
    store_key key;
    store_kv_iter *it = store_kv_iter_new(kv, (mesh_slice){ prefix, sizeof prefix });
    key_of(&key, index);
    store_kv_iter_seek(it, store_key_slice(&key));
    return it;
}

/* Returns the Raft log index that the current row's key encodes, or 0 if the iterator is at the end. */
static uint64_t index_at(const store_kv_iter *it)
{
    bool valid = store_kv_iter_valid(it) && store_kv_iter_key(it).size == sizeof prefix + 8;
    return valid ? mesh_get_u64be(store_kv_iter_key(it).data + sizeof prefix) : 0;
}

uint64_t store_tail_row(const Mesh__TailEntries *entries, store_key *key, mesh_buf *value)
{
    uint64_t last = entries->entries[entries->n_entries - 1]->index;
    key_of(key, last);
    mesh_buf_clear(value);
    mesh_wire_pack(entries, value);
    return last;
}

uint64_t store_tail_end(store_kv *kv)
{
    store_kv_iter *it = store_kv_iter_new(kv, (mesh_slice){ prefix, sizeof prefix });
    store_kv_iter_last(it);
    uint64_t end = store_kv_iter_status(it) == MESH_OK ? index_at(it) : 0;
    store_kv_iter_destroy(&it);
    return end;
}

mesh_err store_tail_replay(store_kv *kv, uint64_t applied, mesh_arena *arena, store_committed *committed, void *arg)
{
    mesh_buf value = { 0 };
    ProtobufCMessage *row = NULL;
    store_kv_iter *it = rows_from(kv, applied + 1);
    mesh_err err = store_kv_iter_status(it);
    err = err == MESH_OK && index_at(it) == 0 ? MESH_NOT_FOUND : err;
    if (err == MESH_OK) {
        mesh_buf_put(&value, store_kv_iter_value(it).data, store_kv_iter_value(it).size);
        err = mesh_wire_unpack(&mesh__tail_entries__descriptor, mesh_buf_slice(&value), arena, &row);
        const Mesh__TailEntries *body = (const Mesh__TailEntries *)row;
        bool valid = err == MESH_OK && store_tail_is_valid(body) && body->n_entries > 0 &&
                     body->entries[body->n_entries - 1]->index == index_at(it);
        err = !valid ? MESH_CORRUPT : body->after > applied ? MESH_NOT_FOUND : MESH_OK;
    }
    store_kv_iter_destroy(&it);
    for (size_t i = 0; err == MESH_OK && i < ((const Mesh__TailEntries *)row)->n_entries; i++) {
        const Mesh__TailEntry *entry = ((const Mesh__TailEntries *)row)->entries[i];
        if (entry->index > applied) {
            committed(arg, entry->index, entry->term, (mesh_slice){ entry->payload.data, entry->payload.len }, false);
        }
    }
    mesh_buf_fini(&value);
    return err;
}

uint64_t store_tail_drop(store_kv *kv, uint64_t from, uint64_t applied)
{
    store_kv_batch *batch = store_kv_batch_new();
    store_kv_iter *it = rows_from(kv, from);
    uint64_t first, bytes = 0;
    while ((first = index_at(it)) != 0 && first <= applied && store_kv_batch_rows(batch) < DROP_MAX) {
        store_kv_batch_delete(batch, store_kv_iter_key(it));
        bytes += store_kv_iter_value(it).size;
        store_kv_iter_next(it);
    }
    first = store_kv_iter_status(it) == MESH_OK ? first : 0;
    store_kv_iter_destroy(&it);
    if (store_kv_batch_rows(batch) > 0) {
        store_key key;
        key_of(&key, from);
        (void)store_kv_write(kv, batch, false);
        store_kv_deleted(kv, store_key_slice(&key), bytes);
    }
    store_kv_batch_destroy(&batch);
    return first;
}
