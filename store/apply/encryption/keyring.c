/* Reads and writes the rows of a keyring, and deletes row sets in steps. */
#include "store/apply/encryption/keyring.h"

#include <string.h>

#include "store/apply/common/chain.h"
#include "store/apply/notice/notice.h"

store_keyring store_keyring_load(store_fsm *fsm, mesh_arena *arena, char *user)
{
    store_keyring ring = { fsm, arena, user, mesh_id_slot(fsm->hash_key, user), STORE__KEYRING_ROW__INIT, false };
    store_key key;
    store_key_keyring(&key, ring.slot, user);
    const Store__KeyringRow *row = store_row_load(fsm, &key, &store__keyring_row__descriptor, arena);
    if (row != NULL) {
        ring.row = *row;
        ring.is_stored = true;
    }
    return ring;
}

void store_keyring_save(const store_keyring *ring)
{
    store_key key;
    store_key_keyring(&key, ring->slot, ring->user);
    if (!ring->is_stored) {
        store_rows_index(ring->fsm->rows, &key);
    }
    store_rows_pack(ring->fsm->rows, &key, &ring->row, STORE_ROW_ENTRY);
}

Store__KeyringDevice *store_keyring_device(const store_keyring *ring, const char *id)
{
    for (size_t i = 0; i < ring->row.n_devices; i++) {
        if (strcmp(ring->row.devices[i]->id, id) == 0) {
            return ring->row.devices[i];
        }
    }
    return NULL;
}

Store__KeyringDevice *store_keyring_dehydrated(const store_keyring *ring)
{
    for (size_t i = 0; i < ring->row.n_devices; i++) {
        if (ring->row.devices[i]->dehydrated) {
            return ring->row.devices[i];
        }
    }
    return NULL;
}

/* ---- the rows of a set ---- */

const ProtobufCMessageDescriptor *store_keyring_descriptor(store_keyring_kind kind)
{
    switch (kind) {
    case STORE_KEYRING_EVICTED:
        return &store__evicted_row__descriptor;
    case STORE_KEYRING_HELD:
    case STORE_KEYRING_MESSAGE:
        return &store__mailbox_row__descriptor;
    case STORE_KEYRING_PUBLIC:
        return &store__public_keys_row__descriptor;
    case STORE_KEYRING_DROPPED:
    case STORE_KEYRING_SHARE:
        return &store__mailbox_share_row__descriptor;
    case STORE_KEYRING_UPLOADS:
        return &store__uploads_row__descriptor;
    default:
        return &store__prekey_row__descriptor;
    }
}

void *store_keyring_get(const store_keyring *ring, uint64_t set, store_keyring_kind kind, uint64_t number)
{
    store_key key;
    store_key_keyring_row(&key, ring->slot, ring->user, set, (char)kind, number);
    return store_row_load(ring->fsm, &key, store_keyring_descriptor(kind), ring->arena);
}

void store_keyring_put(const store_keyring *ring, uint64_t set, store_keyring_kind kind, uint64_t number,
                       const void *row)
{
    store_key key;
    store_key_keyring_row(&key, ring->slot, ring->user, set, (char)kind, number);
    store_rows_pack(ring->fsm->rows, &key, row, STORE_ROW_ENTRY);
}

void store_keyring_remove(const store_keyring *ring, uint64_t set, store_keyring_kind kind, uint64_t number)
{
    store_key key;
    store_key_keyring_row(&key, ring->slot, ring->user, set, (char)kind, number);
    store_rows_remove(ring->fsm->rows, &key);
}

/* ---- deleting sets ---- */

/* Returns the set that a key belongs to, or 0 if it is not the key of one of the user's sets. */
static uint64_t set_of(const store_keyring *ring, mesh_slice key)
{
    store_key prefix;
    store_key_keyring(&prefix, ring->slot, ring->user);
    size_t size = prefix.size + sizeof(uint64_t);
    bool matches = key.size >= size && memcmp(key.data, prefix.data, prefix.size) == 0;
    return matches ? store_key_number((mesh_slice){ key.data, size }) : 0;
}

static bool is_listed(const store_keyring *ring, uint64_t set)
{
    bool listed = set == STORE_KEYRING_IDENTITY_SET || set == ring->row.backup;
    for (size_t i = 0; i < ring->row.n_devices && !listed; i++) {
        listed = ring->row.devices[i]->set == set;
    }
    return listed;
}

/* Deletes rows from the scan's position until it reaches a listed set or a step's limit. Returns true at the limit. */
static bool delete_rows(const store_keyring *ring, store_scan *scan)
{
    store_sweep_budget left = { STORE_KEYRING_STEP_ROWS, STORE_KEYRING_STEP_BYTES };
    while (store_scan_next(scan) && !is_listed(ring, set_of(ring, scan->key))) {
        if (!store_fsm_sweep_may_continue(ring->fsm, &left) || store_notice_budget_spent(ring->fsm)) {
            return true;
        }
        store_key key;
        store_key_from(&key, scan->key);
        store_rows_delete(ring->fsm->rows, &key);
        store_fsm_sweep_spend(&left, scan->value.size);
        ring->fsm->entry.notice_work++;
    }
    return false;
}

static void schedule_step(const store_keyring *ring, mesh_slice from)
{
    Mesh__Marks marks = MESH__MARKS__INIT;
    marks.to = ring->user;
    marks.keys_drop = (ProtobufCBinaryData){ from.size, (uint8_t *)(uintptr_t)from.data };
    store_chain_queue(ring->fsm, &marks);
}

void store_keyring_drop(const store_keyring *ring, uint64_t set)
{
    /* Even the first step runs later, because a scan would miss the rows that this log entry has written. */
    store_key prefix;
    store_key_keyring_set(&prefix, ring->slot, ring->user, set);
    schedule_step(ring, store_key_slice(&prefix));
}

void store_keyring_apply_notice(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_keyring ring = store_keyring_load(fsm, fsm->arena, marks->to);
    mesh_slice from = { marks->keys_drop.data, marks->keys_drop.len };
    store_key prefix;
    store_key_keyring_set(&prefix, ring.slot, ring.user, set_of(&ring, from));
    store_scan scan = store_scan_prefix(fsm->kv, &prefix);
    store_scan_from(&scan, from);
    if (delete_rows(&ring, &scan)) {
        schedule_step(&ring, scan.key);
    }
    store_fsm_close_scan(fsm, &scan);
}

bool store_keyring_erase_step(store_fsm *fsm, char *user)
{
    /* Sets that the user has created since the erasure began are listed, and sort after the old ones. */
    store_keyring ring = store_keyring_load(fsm, fsm->arena, user);
    store_key first;
    store_key_keyring_set(&first, ring.slot, user, STORE_KEYRING_IDENTITY_SET + 1);
    store_scan scan = store_scan_numbered(fsm->kv, &first);
    bool has_more = delete_rows(&ring, &scan);
    store_fsm_close_scan(fsm, &scan);
    return !has_more;
}
