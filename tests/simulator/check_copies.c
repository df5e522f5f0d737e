/* Checks the reference counts of the message copies that inbox rows point to (store/apply/user/inbox/copy.h). A count
 * that is too high keeps a copy forever. A count that is too low deletes a copy that an inbox still needs. */
#include "tests/simulator/impl.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "store/apply/model/fsm_state.h"
#include "store/core/core_state.h"

/* A list of the keys of message copies. A key appears once for each reference to its copy. */
typedef struct references {
    store_key *keys;
    size_t n, cap;
} references;

static void add(references *refs, const store_fsm *fsm, const char *chat, uint64_t seq)
{
    if (refs->n == refs->cap) {
        refs->cap = refs->cap ? 2 * refs->cap : 256;
        refs->keys = mesh_realloc(refs->keys, refs->cap * sizeof *refs->keys);
    }
    store_key_copy(&refs->keys[refs->n++], mesh_id_slot(fsm->hash_key, chat), chat, seq);
}

static references find_references(const store_fsm *fsm, mesh_arena *arena)
{
    references refs = { 0 };
    store_kv_iter *it = store_kv_iter_new(fsm->kv, (mesh_slice){ (const uint8_t *)"i", 1 });
    for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
        ProtobufCMessage *message = NULL;
        mesh_arena_reset(arena);
        mesh_err err = mesh_wire_unpack(&mesh__entry__descriptor, store_kv_iter_value(it), arena, &message);
        const Mesh__Entry *row = (const Mesh__Entry *)message;
        if (!err && row->reference && row->counted) {
            add(&refs, fsm, row->chat, row->seq);
            if (row->ref_seq) {
                add(&refs, fsm, row->chat, row->ref_seq);
            }
        }
    }
    store_kv_iter_destroy(&it);
    return refs;
}

/* Removes from `refs` all references to the message copy with this key, and returns their number. */
static uint64_t take(references *refs, mesh_slice key)
{
    size_t before = refs->n;
    for (size_t i = refs->n; i-- > 0;) {
        if (refs->keys[i].size == key.size && memcmp(refs->keys[i].data, key.data, key.size) == 0) {
            refs->keys[i] = refs->keys[--refs->n];
        }
    }
    return before - refs->n;
}

static void check_store(sim *s, const char *store, mesh_arena *arena)
{
    const store_fsm *fsm = sim_store_at(s, store)->fsm;
    references refs = find_references(fsm, arena);
    store_kv_iter *it = store_kv_iter_new(fsm->kv, (mesh_slice){ (const uint8_t *)"X", 1 });
    for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
        ProtobufCMessage *row = NULL;
        mesh_slice key = store_kv_iter_key(it);
        mesh_arena_reset(arena);
        mesh_err err = mesh_wire_unpack(&store__copy_row__descriptor, store_kv_iter_value(it), arena, &row);
        uint64_t counted = err ? 0 : ((const Store__CopyRow *)row)->refs, found = take(&refs, key);
        if (counted != found || found == 0) {
            sim_violation(s, "%s counts %" PRIu64 " references to its copy of %s %" PRIu64 ", but has %" PRIu64, store,
                          counted, (const char *)key.data + 3, store_key_number(key), found);
        }
    }
    store_kv_iter_destroy(&it);
    if (refs.n > 0) {
        sim_violation(s, "%s has %zu references to missing copies, such as %s %" PRIu64, store, refs.n,
                      (const char *)refs.keys[0].data + 3, store_key_number(store_key_slice(&refs.keys[0])));
    }
    free(refs.keys);
}

/* Returns false if the table has an injected corrupt row that the store has not read yet. A scan would end there. */
static bool is_readable(sim *s, const char *store, const char *table)
{
    store_kv_iter *it = store_kv_iter_new(sim_store_at(s, store)->fsm->kv, (mesh_slice){ (const uint8_t *)table, 1 });
    store_kv_iter_first(it);
    while (store_kv_iter_valid(it)) {
        store_kv_iter_next(it);
    }
    bool complete = store_kv_iter_status(it) == MESH_OK;
    store_kv_iter_destroy(&it);
    return complete || !sim_disk_is_flipped(sim_node_find(s, store)->disk);
}

void sim_check_copies(sim *s)
{
    mesh_arena *arena = mesh_arena_new();
    for (uint32_t shard = 0; shard < s->conf.shards; shard++) {
        const char *leader = sim_leader(s, shard);
        if (leader && is_readable(s, leader, "i") && is_readable(s, leader, "X")) {
            check_store(s, leader, arena);
        }
    }
    mesh_arena_destroy(&arena);
}
