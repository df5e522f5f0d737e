/* Keeps a device's one-time keys as a queue of numbered rows. */
#include "store/apply/encryption/prekeys.h"

#include <string.h>

#include "mesh/base/num.h"

uint32_t store_prekeys_count(const store_keyring *ring, const Store__KeyringDevice *device)
{
    return device->era == store_fsm_era(ring->fsm, ring->slot) ? (uint32_t)(device->next_key - device->first_key) : 0;
}

/* Deletes the keys of an earlier era, and all but the newest `keep` keys. */
static void trim(const store_keyring *ring, Store__KeyringDevice *device, size_t keep)
{
    uint64_t first = device->next_key - mesh_min(store_prekeys_count(ring, device), keep);
    while (device->first_key < first) {
        store_keyring_remove(ring, device->set, STORE_KEYRING_ONE_TIME, device->first_key++);
    }
    device->era = store_fsm_era(ring->fsm, ring->slot);
}

/* Appends the hash. Returns false if it is already listed. */
static bool remember(Store__UploadsRow *uploads, uint64_t hash)
{
    for (size_t i = 0; i < uploads->n_hashes; i++) {
        if (uploads->hashes[i] == hash) {
            return false;
        }
    }
    if (uploads->n_hashes == STORE_PREKEYS_REMEMBERED) {
        memmove(uploads->hashes, uploads->hashes + 1, --uploads->n_hashes * sizeof hash);
    }
    uploads->hashes[uploads->n_hashes++] = hash;
    return true;
}

static void add_one_time_keys(const store_keyring *ring, Store__KeyringDevice *device, char *const *keys, size_t n)
{
    uint64_t hashes[STORE_PREKEYS_REMEMBERED];
    Store__UploadsRow uploads = STORE__UPLOADS_ROW__INIT;
    uploads.hashes = hashes;
    const Store__UploadsRow *stored = store_keyring_get(ring, device->set, STORE_KEYRING_UPLOADS, 0);
    if (stored != NULL && stored->n_hashes > 0) {
        uploads.n_hashes = mesh_min(stored->n_hashes, STORE_PREKEYS_REMEMBERED);
        memcpy(hashes, stored->hashes, uploads.n_hashes * sizeof *hashes);
    }
    for (size_t i = 0; i < n; i++) {
        if (remember(&uploads, mesh_id_hash(ring->fsm->hash_key, keys[i]))) {
            Store__PrekeyRow row = STORE__PREKEY_ROW__INIT;
            row.key = keys[i];
            trim(ring, device, STORE_PREKEYS_MAX - 1);
            store_keyring_put(ring, device->set, STORE_KEYRING_ONE_TIME, device->next_key++, &row);
            device->claims = device->stranger_claims = 0;
        }
    }
    store_keyring_put(ring, device->set, STORE_KEYRING_UPLOADS, 0, &uploads);
}

void store_prekeys_upload(const store_keyring *ring, Store__KeyringDevice *device, char *const *keys, size_t n,
                          char *fallback)
{
    if (n > 0) {
        add_one_time_keys(ring, device, keys, n);
    }
    if (fallback[0] != '\0') {
        Store__PrekeyRow row = STORE__PREKEY_ROW__INIT;
        row.key = fallback;
        store_keyring_put(ring, device->set, STORE_KEYRING_FALLBACK, 0, &row);
    }
}

char *store_prekeys_claim(const store_keyring *ring, Store__KeyringDevice *device, store_keyring_caller by)
{
    const Store__PrekeyRow *row = NULL;
    trim(ring, device, STORE_PREKEYS_MAX);
    uint32_t left = store_prekeys_count(ring, device);
    bool stranger = by.stranger || by.blocked;
    bool allowed = (!by.other || device->claims < 9 * left) && (!stranger || 4 * device->stranger_claims < left);
    while (allowed && row == NULL && device->first_key < device->next_key) {
        device->claims += by.other ? 1 : 0;
        device->stranger_claims += stranger ? 1 : 0;
        row = store_keyring_get(ring, device->set, STORE_KEYRING_ONE_TIME, device->first_key);
        store_keyring_remove(ring, device->set, STORE_KEYRING_ONE_TIME, device->first_key++);
    }
    if (row == NULL) {
        row = store_keyring_get(ring, device->set, STORE_KEYRING_FALLBACK, 0);
    }
    return row != NULL ? row->key : NULL;
}
