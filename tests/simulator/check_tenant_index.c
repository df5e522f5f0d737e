/* Compares a store's tenant index with a plain scan of its rows. It shares no code with the store's index. */
#include "tests/simulator/impl.h"

#include <string.h>

#include "store/core/core_state.h"
#include "store/kv/omap.h"

static const char indexed_tables[] = { STORE_TABLE_CHAT,    STORE_TABLE_USER,      STORE_TABLE_PERSON,
                                       STORE_TABLE_DEVICE,  STORE_TABLE_USER_CHAT, STORE_TABLE_USER_BAN,
                                       STORE_TABLE_KEYRING, STORE_TABLE_LISTED };

static char kind_of(char table)
{
    if (table == STORE_TABLE_LISTED) {
        return 'l';
    }
    return table == STORE_TABLE_CHAT ? 'c' : 'u';
}

size_t sim_check_tenant_index(sim_node *n)
{
    store_omap *needed = store_omap_new(1);
    mesh_arena *arena = mesh_arena_new();
    mesh_buf value = { 0 };
    size_t count = 0;
    for (size_t i = 0; i < sizeof indexed_tables; i++) {
        store_kv_iter *it = store_kv_iter_new(n->kv, (mesh_slice){ (const uint8_t *)&indexed_tables[i], 1 });
        for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
            const mesh_slice row = store_kv_iter_key(it);
            const mesh_slot slot = (mesh_slot)(row.data[1] << 8 | row.data[2]);
            char id[STORE_KEY_MAX] = "";
            memcpy(id, row.data + STORE_KEY_SLOT, row.size - STORE_KEY_SLOT);
            store_key *key = mesh_arena_alloc(arena, sizeof *key);
            store_key_tenant_index(key, id, kind_of(indexed_tables[i]), slot);
            bool is_new = false;
            if (store_fsm_owns(n->store->fsm, slot)) {
                (void)store_omap_put(needed, store_key_slice(key), &is_new);
            }
            if (is_new && store_kv_get(n->kv, store_key_slice(key), &value) == MESH_NOT_FOUND) {
                sim_violation(n->s, "%s: the tenant index lacks %s of table '%c'", n->name, id, row.data[0]);
            }
            count += is_new;
        }
        store_kv_iter_destroy(&it);
    }
    mesh_buf_fini(&value);
    store_omap_destroy(&needed);
    mesh_arena_destroy(&arena);
    return count;
}
