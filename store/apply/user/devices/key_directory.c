/* Reads key directories, and adds, replaces and removes their devices. */
#include "store/apply/user/devices/key_directory.h"

#include <string.h>

#include "mesh/msg/keys_request.h"
#include "store/apply/common/entry.h"
#include "store/apply/encryption/evicted.h"
#include "store/apply/encryption/key_backup.h"
#include "store/apply/encryption/mailbox.h"
#include "store/apply/encryption/prekeys.h"
#include "store/apply/user/receipts_user.h"
#include "store/apply/user/state/early_state.h"
#include "store/apply/user/state/state_feed.h"

static Store__PublicKeysRow public_keys(const store_keyring *ring, uint64_t set)
{
    static const Store__PublicKeysRow none = STORE__PUBLIC_KEYS_ROW__INIT;
    const Store__PublicKeysRow *row = store_keyring_get(ring, set, STORE_KEYRING_PUBLIC, 0);
    return *(row != NULL ? row : &none);
}

/* An empty argument keeps the stored value. */
static void update_public_keys(const store_keyring *ring, uint64_t set, char *keys, char *sealed)
{
    Store__PublicKeysRow row = public_keys(ring, set);
    row.keys = keys[0] != '\0' ? keys : row.keys;
    row.sealed = sealed[0] != '\0' ? sealed : row.sealed;
    store_keyring_put(ring, set, STORE_KEYRING_PUBLIC, 0, &row);
}

static Mesh__DeviceKeys *read_device(const store_keyring *ring, const Store__KeyringDevice *device, bool own)
{
    Store__PublicKeysRow row = public_keys(ring, device->set);
    Mesh__DeviceKeys *out = mesh_arena_alloc(ring->arena, sizeof *out);
    mesh__device_keys__init(out);
    out->id = device->id;
    out->keys = row.keys;
    if (own) {
        out->dehydrated = row.sealed;
        out->counter = device->counter;
        out->waiting = device->messages;
        out->login = device->login;
        out->used_ms = device->used_ms;
    }
    return out;
}

void store_key_directory_read(const store_keyring *ring, bool own, Mesh__KeyDirectory *directory)
{
    Store__PublicKeysRow identity = public_keys(ring, STORE_KEYRING_IDENTITY_SET);
    directory->identity = identity.keys;
    directory->devices = mesh_arena_alloc(ring->arena, (ring->row.n_devices + 1) * sizeof *directory->devices);
    for (size_t i = 0; i < ring->row.n_devices; i++) {
        Mesh__DeviceKeys *device = read_device(ring, ring->row.devices[i], own);
        if (device->keys[0] != '\0') {
            directory->devices[directory->n_devices++] = device;
        }
    }
    if (own) {
        directory->sealed = identity.sealed;
        directory->era = store_fsm_era(ring->fsm, ring->slot);
    }
}

/* ---- devices ---- */

/* Does nothing if device is NULL. */
static void remove_device(store_keyring *ring, const Store__KeyringDevice *device)
{
    size_t kept = 0;
    for (size_t i = 0; i < ring->row.n_devices; i++) {
        if (ring->row.devices[i] == device) {
            store_keyring_drop(ring, ring->row.devices[i]->set);
        } else {
            ring->row.devices[kept++] = ring->row.devices[i];
        }
    }
    ring->row.n_devices = kept;
}

/* Returns the device that a new regular device replaces, or NULL. */
static const Store__KeyringDevice *predecessor(const store_keyring *ring, const char *login)
{
    const Store__KeyringDevice *oldest = NULL;
    size_t n = 0;
    for (size_t i = 0; i < ring->row.n_devices; i++) {
        const Store__KeyringDevice *device = ring->row.devices[i];
        if (login[0] != '\0' && strcmp(device->login, login) == 0) {
            return device;
        }
        if (!device->dehydrated) {
            oldest = oldest == NULL || device->used_ms < oldest->used_ms ? device : oldest;
            n++;
        }
    }
    return n >= MESH_KEYS_DEVICES ? oldest : NULL;
}

static Store__KeyringDevice *add_device(store_keyring *ring, const Mesh__DeviceUpload *put, char *login)
{
    Store__KeyringDevice *device = mesh_arena_alloc(ring->arena, sizeof *device);
    store__keyring_device__init(device);
    device->id = put->id;
    device->set = store_entry_next_id(ring->fsm);
    device->dehydrated = put->dehydrated[0] != '\0';
    device->login = device->dehydrated ? device->login : login;
    device->used_ms = ring->fsm->stamp;
    const Store__KeyringDevice *old = device->dehydrated ? store_keyring_dehydrated(ring) : predecessor(ring, login);
    store_evicted_remove(ring, device->login, device->id);
    if (old != NULL && strcmp(old->login, device->login) != 0) {
        store_evicted_add(ring, old);
    }
    remove_device(ring, old);

    Store__KeyringDevice **devices = mesh_arena_alloc(ring->arena, (ring->row.n_devices + 1) * sizeof *devices);
    for (size_t i = 0; i < ring->row.n_devices; i++) {
        devices[i] = ring->row.devices[i];
    }
    devices[ring->row.n_devices++] = device;
    ring->row.devices = devices;
    return device;
}

static void put_device(store_keyring *ring, const Mesh__DeviceUpload *put, char *login)
{
    Store__KeyringDevice *device = store_keyring_device(ring, put->id);
    if (device == NULL || put->dehydrated[0] != '\0') {
        remove_device(ring, device);
        device = add_device(ring, put, login);
    }
    update_public_keys(ring, device->set, put->keys, put->dehydrated);
    store_prekeys_upload(ring, device, put->one_time_keys, put->n_one_time_keys, put->fallback_key);
}

/* ---- changes ---- */

static void publish(store_keyring *ring, store_user *user)
{
    ring->row.version = store_entry_next_id(ring->fsm);
    store_keyring_save(ring);
    store_early_state_begin(ring->fsm, user);
    store_state_feed_touch_keys(ring->fsm, user);
    store_receipts_scan_keys_changed(ring->fsm, user);
}

static bool replaces_identity(const store_keyring *ring, const Mesh__KeysSet *set)
{
    return set->identity[0] != '\0' && strcmp(set->identity, public_keys(ring, STORE_KEYRING_IDENTITY_SET).keys) != 0;
}

bool store_key_directory_loses_keys(const store_keyring *ring, const Mesh__KeysSet *set)
{
    const Store__KeyringDevice *device = store_keyring_dehydrated(ring);
    if (device == NULL) {
        device = store_keyring_device(ring, set->drained_device);
        return device != NULL && store_mailbox_has_after(ring, device, set->drained);
    }
    if (set->clear_backup || !store_mailbox_has_after(ring, device, set->drained)) {
        return false;
    }
    bool removes = replaces_identity(ring, set);
    for (size_t i = 0; i < set->n_remove; i++) {
        removes = removes || strcmp(set->remove[i], device->id) == 0;
    }
    for (size_t i = 0; i < set->n_put; i++) {
        removes = removes || set->put[i]->dehydrated[0] != '\0';
    }
    return removes;
}

void store_key_directory_set(store_keyring *ring, store_user *user, const Mesh__KeysSet *set, char *login)
{
    if (replaces_identity(ring, set)) {
        store_keyring_remove(ring, STORE_KEYRING_IDENTITY_SET, STORE_KEYRING_PUBLIC, 0);
        store_evicted_clear(ring);
        while (ring->row.n_devices > 0) {
            remove_device(ring, ring->row.devices[0]);
        }
    }
    update_public_keys(ring, STORE_KEYRING_IDENTITY_SET, set->identity, set->sealed);
    for (size_t i = 0; i < set->n_remove; i++) {
        remove_device(ring, store_keyring_device(ring, set->remove[i]));
        store_evicted_remove(ring, "", set->remove[i]);
    }
    for (size_t i = 0; i < set->n_put; i++) {
        put_device(ring, set->put[i], login);
    }
    if (set->clear_backup) {
        store_key_backup_clear(ring);
    }
    publish(ring, user);
}

/* Removes the regular device of `login`, or all of them if it is empty, and publishes the change. */
static void remove_logins(store_keyring *ring, store_user *user, const char *login)
{
    size_t before = ring->row.n_devices;
    for (size_t i = before; i-- > 0;) {
        const Store__KeyringDevice *device = ring->row.devices[i];
        if (!device->dehydrated && (login[0] == '\0' || strcmp(device->login, login) == 0)) {
            remove_device(ring, device);
        }
    }
    if (ring->row.n_devices < before) {
        publish(ring, user);
    }
}

void store_key_directory_revoke(store_fsm *fsm, store_user *user, const char *login)
{
    store_keyring ring = store_keyring_load(fsm, fsm->arena, user->id);
    if (login[0] == '\0') {
        store_evicted_clear(&ring);
    } else {
        store_evicted_remove(&ring, login, "");
    }
    remove_logins(&ring, user, login);
}

void store_key_directory_evict_all(store_fsm *fsm, store_user *user)
{
    store_keyring ring = store_keyring_load(fsm, fsm->arena, user->id);
    for (size_t i = 0; i < ring.row.n_devices; i++) {
        store_evicted_add(&ring, ring.row.devices[i]); /* ignores the dehydrated device, which has no login */
    }
    remove_logins(&ring, user, "");
}

void store_key_directory_erase(store_fsm *fsm, store_user *user)
{
    store_keyring ring = store_keyring_load(fsm, fsm->arena, user->id);
    if (ring.row.version != 0 || ring.row.backup != 0) {
        store_key key;
        publish(&ring, user);
        store_key_keyring(&key, ring.slot, user->id);
        store_rows_remove(fsm->rows, &key);
        store_evicted_clear(&ring);
        store_keyring_remove(&ring, STORE_KEYRING_IDENTITY_SET, STORE_KEYRING_PUBLIC, 0);
    }
}
