/* Compares each copy of a chat entry in a backup with its original on the chat's shard. */
#include "store/recovery/restore_copies.h"

#include "mesh/wire.h"
#include "store.pb-c.h"

typedef struct repairer {
    const mesh_ring *ring;
    restore_shard *shards, *shard;
    mesh_arena *arena; /* scratch memory for checking one copy of a chat entry */
    mesh_buf value;
} repairer;

static mesh_err unpack(repairer *m, const ProtobufCMessageDescriptor *desc, mesh_slice value, ProtobufCMessage **row_p)
{
    return mesh_wire_unpack(desc, value, m->arena, row_p) == MESH_OK ? MESH_OK : MESH_CORRUPT;
}

/* Reads and decodes the chat entry at `key`, and leaves its raw bytes in m->value. Sets *entry_p to NULL if there is
 * no such row. */
static mesh_err get_entry(repairer *m, const restore_shard *shard, const store_key *key, ProtobufCMessage **entry_p)
{
    *entry_p = NULL;
    mesh_err err = store_kv_get(shard->kv, store_key_slice(key), &m->value);
    err = err == MESH_OK ? unpack(m, &mesh__entry__descriptor, mesh_buf_slice(&m->value), entry_p) : err;
    return err == MESH_NOT_FOUND ? MESH_OK : err;
}

/* Like get_entry, but reads the original entry from the shard that stores the chat. The entries of a deleted chat
 * count as absent even if their rows still exist. */
static mesh_err get_original(repairer *m, const char *chat, uint64_t seq, ProtobufCMessage **entry_p)
{
    store_key key;
    ProtobufCMessage *message = NULL;
    mesh_slot slot = mesh_ring_slot(m->ring, chat);
    const restore_shard *shard = &m->shards[mesh_ring_shard(m->ring, slot)];
    *entry_p = NULL;
    store_key_chat(&key, slot, chat);
    mesh_err err = store_kv_get(shard->kv, store_key_slice(&key), &m->value);
    err = err == MESH_OK ? unpack(m, &store__chat_row__descriptor, mesh_buf_slice(&m->value), &message) : err;
    const Store__ChatRow *row = (const Store__ChatRow *)message;
    if (err == MESH_OK ? row->deleted && seq <= row->expired_seq : err != MESH_NOT_FOUND) {
        return err;
    }
    store_key_entry(&key, slot, chat, seq);
    return get_entry(m, shard, &key, entry_p);
}

static bool is_same_version(const Mesh__Entry *copy, const Mesh__Entry *original)
{
    return copy != NULL && original != NULL && copy->id == original->id && copy->deleted == original->deleted &&
           copy->edited_seq == original->edited_seq;
}

static mesh_err repair_copy(repairer *m, const store_key *key, const char *chat, Store__CopyRow *row)
{
    ProtobufCMessage *copy, *original;
    store_key long_key;
    mesh_slot slot = mesh_ring_slot(m->ring, chat);
    uint64_t seq = store_key_number(store_key_slice(key));
    store_key_copy_long(&long_key, slot, chat, seq);
    mesh_slice packed = { row->entry.data, row->entry.len };
    mesh_err err =
        row->is_long ? get_entry(m, m->shard, &long_key, &copy) : unpack(m, &mesh__entry__descriptor, packed, &copy);
    err = err == MESH_OK ? get_original(m, chat, seq, &original) : err;
    if (err != MESH_OK || is_same_version((const Mesh__Entry *)copy, (const Mesh__Entry *)original)) {
        return err;
    }
    row->entry = (ProtobufCBinaryData){ 0 };
    /* Replace this shard's copy of the chat entry with the original from the chat's shard. If there is no original,
     * empty the copy. Long copies are stored in a separate row. Always use that row here, because it fits an entry of
     * any size. */
    row->is_long = original != NULL;
    if (row->is_long) {
        store_kv_batch_put(m->shard->extra, store_key_slice(&long_key), mesh_buf_slice(&m->value));
    } else {
        store_kv_batch_delete(m->shard->extra, store_key_slice(&long_key));
    }
    restore_put_row(m->shard, key, row);
    return MESH_OK;
}

mesh_err restore_copies_repair(const mesh_ring *ring, restore_shard *shards, size_t at)
{
    repairer m = { .ring = ring, .shards = shards, .shard = &shards[at], .arena = mesh_arena_new() };
    mesh_err err = MESH_OK;
    store_key key;
    store_key_copies(&key);
    store_kv_iter *it = store_kv_iter_new(m.shard->kv, store_key_slice(&key));
    for (store_kv_iter_first(it); err == MESH_OK && store_kv_iter_valid(it); store_kv_iter_next(it)) {
        ProtobufCMessage *message = NULL;
        mesh_arena_reset(m.arena);
        store_key_from(&key, store_kv_iter_key(it));
        const char *chat = store_key_numbered_id(&key);
        err = chat != NULL ? unpack(&m, &store__copy_row__descriptor, store_kv_iter_value(it), &message) : MESH_CORRUPT;
        Store__CopyRow *row = (Store__CopyRow *)message;
        if (err == MESH_OK && (row->is_long || row->entry.len > 0)) {
            err = repair_copy(&m, &key, chat, row);
        }
    }
    err = err == MESH_OK ? store_kv_iter_status(it) : err;
    store_kv_iter_destroy(&it);
    mesh_arena_destroy(&m.arena);
    mesh_buf_fini(&m.value);
    return err;
}
