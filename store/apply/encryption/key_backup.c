/* Reads and writes backup keys. */
#include "store/apply/encryption/key_backup.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/keys_request.h"
#include "mesh/version.h"
#include "store/apply/common/entry.h"

#define LIST_BYTES (1024u * 1024) /* of the rows that one page reads */

static const Store__BackupKeyRow *load(const store_keyring *ring, const char *session, store_key *at)
{
    store_key_keyring_backup(at, ring->slot, ring->user, ring->row.backup, session);
    return store_row_load(ring->fsm, at, &store__backup_key_row__descriptor, ring->arena);
}

/* Returns the size of the backup without this row, which may be NULL. */
static uint64_t bytes_without(const store_keyring *ring, const Store__BackupKeyRow *row)
{
    size_t size = row != NULL && row->stored_ms != 0 ? strlen(row->data) : 0;
    return ring->row.backup_bytes - mesh_min(size, ring->row.backup_bytes);
}

Mesh__BackupKey *store_key_backup_get(const store_keyring *ring, char *session)
{
    store_key at;
    const Store__BackupKeyRow *row = load(ring, session, &at);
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

static uint64_t stored_ms(const store_keyring *ring, const Store__BackupKeyRow *row)
{
    return row->stored_ms != 0 ? row->stored_ms : ring->row.backup_since_ms;
}

bool store_key_backup_put(store_keyring *ring, const Mesh__BackupKey *key)
{
    store_key at;
    const Store__BackupKeyRow *old = load(ring, key->session, &at);
    /* An equal index replaces the key, so that a client can encrypt it again after a reset. */
    if (old != NULL && key->index > old->index) {
        return true;
    }
    Store__BackupKeyRow row = STORE__BACKUP_KEY_ROW__INIT;
    uint64_t bytes = bytes_without(ring, old);
    if (ring->fsm->level >= STORE_GROUP_LEVEL_V1_1) {
        ring->row.backup_since_ms = ring->row.backup_since_ms != 0 ? ring->row.backup_since_ms : ring->fsm->stamp;
        row.stored_ms = old != NULL ? stored_ms(ring, old) : ring->fsm->stamp;
        bytes += strlen(key->data);
    }
    if ((old == NULL && ring->row.backup_keys >= STORE_KEY_BACKUP_MAX) || bytes > STORE_KEY_BACKUP_BYTES) {
        return false;
    }
    if (ring->row.backup == 0) {
        ring->row.backup = store_entry_next_id(ring->fsm);
    }
    row.index = key->index;
    row.data = key->data;
    store_key_keyring_backup(&at, ring->slot, ring->user, ring->row.backup, key->session);
    store_rows_pack(ring->fsm->rows, &at, &row, STORE_ROW_ENTRY);
    ring->row.backup_keys += old == NULL ? 1 : 0;
    ring->row.backup_bytes = bytes;
    return true;
}

void store_key_backup_list(const store_keyring *ring, const char *after, Mesh__KeysRestored *page)
{
    page->max_keys = STORE_KEY_BACKUP_MAX;
    page->max_bytes = STORE_KEY_BACKUP_BYTES;
    if (ring->row.backup == 0) {
        return;
    }
    store_key prefix, last;
    store_key_keyring_set(&prefix, ring->slot, ring->user, ring->row.backup);
    store_key_keyring_backup(&last, ring->slot, ring->user, ring->row.backup, after);
    page->entries = mesh_arena_alloc(ring->arena, MESH_KEYS_ENTRIES * sizeof *page->entries);
    store_scan scan = store_scan_prefix(ring->fsm->kv, &prefix);
    store_scan_after(&scan, store_key_slice(&last));
    size_t bytes = 0;
    while (store_scan_next(&scan) && page->n_entries < MESH_KEYS_ENTRIES && bytes < LIST_BYTES) {
        const Store__BackupKeyRow *row = store_scan_unpack(&scan, &store__backup_key_row__descriptor, ring->arena);
        if (row == NULL) {
            break;
        }
        size_t length = scan.key.size - prefix.size;
        Mesh__BackupEntry *entry = mesh_arena_alloc(ring->arena, sizeof *entry);
        mesh__backup_entry__init(entry);
        entry->session = memcpy(mesh_arena_alloc(ring->arena, length + 1), scan.key.data + prefix.size, length);
        entry->size = (uint32_t)strlen(row->data);
        entry->stored_ms = stored_ms(ring, row);
        page->entries[page->n_entries++] = entry;
        bytes += scan.value.size;
    }
    if (!store_fsm_close_scan(ring->fsm, &scan) && page->n_entries > 0) {
        page->next = page->entries[page->n_entries - 1]->session;
    }
}

void store_key_backup_remove(store_keyring *ring, const char *session)
{
    store_key at;
    const Store__BackupKeyRow *row = load(ring, session, &at);
    if (row != NULL) {
        ring->row.backup_bytes = bytes_without(ring, row);
        ring->row.backup_keys -= ring->row.backup_keys > 0 ? 1 : 0;
        store_rows_remove(ring->fsm->rows, &at);
    }
}

void store_key_backup_clear(store_keyring *ring)
{
    if (ring->row.backup != 0) {
        store_keyring_drop(ring, ring->row.backup);
    }
    ring->row.backup = 0;
    ring->row.backup_keys = 0;
    ring->row.backup_bytes = 0;
}
