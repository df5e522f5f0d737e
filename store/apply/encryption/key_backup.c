/* Reads and writes backup keys. */
#include "store/apply/encryption/key_backup.h"

#include "store/apply/common/entry.h"

Mesh__BackupKey *store_key_backup_get(const store_keyring *ring, char *session)
{
    store_key at;
    store_key_keyring_backup(&at, ring->slot, ring->user, ring->row.backup, session);
    const Store__BackupKeyRow *row = store_row_load(ring->fsm, &at, &store__backup_key_row__descriptor, ring->arena);
    if (row == NULL) {
        return NULL;
    }
    Mesh__BackupKey *key = mesh_arena_alloc(ring->arena, sizeof *key);
    mesh__backup_key__init(key);
    key->session = session;
    key->index = row->index;
    key->data = row->data;
    return key;
}

bool store_key_backup_put(store_keyring *ring, const Mesh__BackupKey *key)
{
    const Mesh__BackupKey *old = store_key_backup_get(ring, key->session);
    if (old == NULL && ring->row.backup_keys >= STORE_KEY_BACKUP_MAX) {
        return false;
    }
    if (ring->row.backup == 0) {
        ring->row.backup = store_entry_next_id(ring->fsm);
    }
    /* An equal index replaces the key, so that a client can encrypt it again after a reset. */
    if (old == NULL || key->index <= old->index) {
        store_key at;
        Store__BackupKeyRow row = STORE__BACKUP_KEY_ROW__INIT;
        row.index = key->index;
        row.data = key->data;
        store_key_keyring_backup(&at, ring->slot, ring->user, ring->row.backup, key->session);
        store_rows_pack(ring->fsm->rows, &at, &row, STORE_ROW_ENTRY);
        ring->row.backup_keys += old == NULL ? 1 : 0;
    }
    return true;
}

void store_key_backup_clear(store_keyring *ring)
{
    if (ring->row.backup != 0) {
        store_keyring_drop(ring, ring->row.backup);
    }
    ring->row.backup = 0;
    ring->row.backup_keys = 0;
}
