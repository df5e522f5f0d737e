/* Writes and reads the rows of the tenant index. */
#include "store/apply/tenant/tenant_index.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/version.h"

/* USER is last, because an erasure can replace a user's only other row with a user row during the scan. */
const char store_tenant_index_tables[] = { STORE_TABLE_LISTED,  STORE_TABLE_CHAT,   STORE_TABLE_USER_BAN,
                                           STORE_TABLE_KEYRING, STORE_TABLE_PERSON, STORE_TABLE_USER_CHAT,
                                           STORE_TABLE_DEVICE,  STORE_TABLE_USER,   '\0' };

static uint32_t slot_at(const uint8_t *bytes)
{
    return (uint32_t)bytes[0] << 8 | bytes[1];
}

static bool is_indexed(uint8_t table)
{
    return table != 0 && strchr(store_tenant_index_tables, table) != NULL;
}

char store_tenant_index_kind(char table)
{
    if (table == STORE_TABLE_LISTED) {
        return STORE_TENANT_INDEX_LISTED;
    }
    return table == STORE_TABLE_CHAT ? STORE_TENANT_INDEX_CHATS : STORE_TENANT_INDEX_USERS;
}

size_t store_tenant_index_range_size(mesh_slice row)
{
    if (row.size <= STORE_KEY_SLOT || !is_indexed(row.data[0]) || slot_at(row.data + 1) >= MESH_SLOTS) {
        return 0;
    }
    const uint8_t *slash =
        memchr(row.data + STORE_KEY_SLOT, '/', mesh_min(row.size - STORE_KEY_SLOT, MESH_TENANT_MAX + 1));
    return slash != NULL ? (size_t)(slash + 1 - row.data) : 0;
}

/* ---- writing ---- */

static bool index_key(const store_fsm *fsm, mesh_slice row, store_key *key)
{
    const size_t size = store_tenant_index_range_size(row);
    if (size == 0 || fsm->level < STORE_GROUP_LEVEL_V1_4) {
        return false;
    }
    char tenant[MESH_TENANT_MAX + 1] = "";
    memcpy(tenant, row.data + STORE_KEY_SLOT, size - STORE_KEY_SLOT - 1);
    const char kind = store_tenant_index_kind((char)row.data[0]);
    store_key_tenant_index(key, tenant, kind, (mesh_slot)slot_at(row.data + 1));
    return mesh_tenant_valid(tenant);
}

static void add(store_fsm *fsm, mesh_slice row)
{
    store_key key;
    if (index_key(fsm, row, &key)) {
        store_rows_put(fsm->rows, &key, (mesh_slice){ key.data, 0 }, STORE_ROW_ONLY);
    }
}

void store_tenant_index_add(store_fsm *fsm, const store_key *row)
{
    add(fsm, store_key_slice(row));
}

void store_tenant_index_add_chat(store_fsm *fsm, const char *chat)
{
    store_key row;
    store_key_chat(&row, mesh_id_slot(fsm->hash_key, chat), chat);
    store_tenant_index_add(fsm, &row);
}

void store_tenant_index_remove(store_fsm *fsm, const store_key *row)
{
    store_key key;
    if (index_key(fsm, store_key_slice(row), &key)) {
        store_rows_delete(fsm->rows, &key);
    }
}

/* ---- filling ---- */

static void on_first_row(void *fsm, const store_key *row)
{
    store_tenant_index_add(fsm, row);
}

static bool is_valid(const Mesh__TenantIndexFill *fill)
{
    return fill->n_rows <= STORE_TENANT_INDEX_FILL_ROWS && fill->next.len <= STORE_KEY_MAX &&
           (fill->next.len == 0 || is_indexed(fill->next.data[0]));
}

mesh_err store_tenant_index_load(store_fsm *fsm)
{
    const Mesh__TenantIndexFill *row;
    store_key key;
    store_rows_set_indexer(fsm->rows, on_first_row, fsm);
    store_key_tenant_index_fill(&key);
    mesh_err err = store_row_get(fsm->kv, &key, &mesh__tenant_index_fill__descriptor, fsm->arena, &fsm->scratch, &row);
    if (err != MESH_OK) {
        return err == MESH_NOT_FOUND ? MESH_OK : err;
    }
    fsm->has_tenant_index = row->next.len == 0;
    return is_valid(row) ? MESH_OK : MESH_CORRUPT;
}

bool store_tenant_index_validate(const Mesh__Msg *msg)
{
    return is_valid(msg->tenant_index_fill);
}

void store_tenant_index_apply(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)answer;
    const Mesh__TenantIndexFill *fill = msg->tenant_index_fill;
    for (size_t i = 0; i < fill->n_rows; i++) {
        const mesh_slice row = { fill->rows[i].data, fill->rows[i].len };
        if (store_tenant_index_range_size(row) == 0) {
            continue;
        }
        /* The cleanup of a slot that has left may already have passed this row. */
        const store_slot_state state = fsm->slots[slot_at(row.data + 1)].state;
        if (state != STORE_SLOT_LEAVING && state != STORE_SLOT_DEPARTED && state != STORE_SLOT_GONE) {
            add(fsm, row);
        }
    }
    Mesh__TenantIndexFill progress = MESH__TENANT_INDEX_FILL__INIT;
    store_key key;
    progress.next = fill->next;
    store_key_tenant_index_fill(&key);
    store_rows_pack(fsm->rows, &key, &progress, STORE_ROW_ONLY);
    fsm->has_tenant_index = fill->next.len == 0;
}

/* ---- reading ---- */

store_tenant_slots store_tenant_index_open(const store_fsm *fsm, const char *tenant, char kind, mesh_slot first)
{
    store_tenant_slots slots = { .slot = first, .fsm = fsm };
    if (fsm->has_tenant_index) {
        store_key from;
        store_key_tenant_index(&from, tenant, kind, first);
        store_key prefix = from;
        prefix.size -= sizeof first;
        slots.index = store_scan_prefix(fsm->kv, &prefix);
        store_scan_from(&slots.index, store_key_slice(&from));
    }
    return slots;
}

static bool is_here(const store_tenant_slots *slots)
{
    return slots->slot < MESH_SLOTS && store_fsm_owns(slots->fsm, (mesh_slot)slots->slot);
}

bool store_tenant_index_next(store_tenant_slots *slots)
{
    if (slots->has_started) {
        slots->slot++;
    }
    slots->has_started = true;
    if (slots->fsm->has_tenant_index) {
        uint32_t listed = MESH_SLOTS;
        if (store_scan_next(&slots->index)) {
            listed = slot_at(slots->index.key.data + slots->index.key.size - sizeof(mesh_slot));
        }
        while (slots->slot < listed && is_here(slots)) {
            slots->slot++;
        }
    }
    return is_here(slots);
}

mesh_err store_tenant_index_close(store_tenant_slots *slots, mesh_err err)
{
    return slots->fsm->has_tenant_index ? store_scan_close(&slots->index, err) : err;
}
