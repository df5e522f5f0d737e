/* Mirrors the reads in store/apply/key_requests.c. */
#include "store/apply/predict/predict_keys.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/keys_request.h"
#include "store/apply/encryption/keyring.h"

static void single_row(store_prediction *p, const store_keyring *ring, uint64_t set, store_keyring_kind kind)
{
    store_key key;
    store_key_keyring_row(&key, ring->slot, ring->user, set, (char)kind, 0);
    store_prediction_row(p, &key);
}

static bool is_known(const store_keyring *ring, const Mesh__KeysQuery *query)
{
    for (size_t i = 0; i < query->n_known; i++) {
        if (query->known[i]->version == ring->row.version &&
            strcmp(query->known[i]->user, mesh_qid_bare(ring->user)) == 0) {
            return true;
        }
    }
    return false;
}

static void directory(store_prediction *p, const store_keyring *ring, const Mesh__KeysQuery *query)
{
    if (query->chat[0] == '\0') {
        single_row(p, ring, STORE_KEYRING_IDENTITY_SET, STORE_KEYRING_EVICTED);
    } else if (is_known(ring, query)) {
        return;
    }
    single_row(p, ring, STORE_KEYRING_IDENTITY_SET, STORE_KEYRING_PUBLIC);
    for (size_t i = 0; i < ring->row.n_devices; i++) {
        single_row(p, ring, ring->row.devices[i]->set, STORE_KEYRING_PUBLIC);
    }
}

static void mailbox(store_prediction *p, const store_keyring *ring, const Mesh__KeysSync *sync)
{
    const Store__KeyringDevice *device = store_keyring_device(ring, sync->device);
    if (device != NULL) {
        store_key key;
        const uint64_t first = mesh_min(mesh_max(sync->after, device->acked), device->last) + 1;
        store_key_keyring_row(&key, ring->slot, ring->user, device->set, STORE_KEYRING_MESSAGE, first);
        store_prediction_scan(p, &key, STORE_KV_FORWARD, MESH_KEYS_BATCH + 1);
    }
}

static void backup(store_prediction *p, const store_keyring *ring, const Mesh__KeysRestore *restore)
{
    store_key prefix, key;
    if (restore->list) {
        store_key_keyring_set(&prefix, ring->slot, ring->user, ring->row.backup);
        store_key_keyring_backup(&key, ring->slot, ring->user, ring->row.backup, restore->after);
        store_prediction_range(p, &prefix, &key, MESH_KEYS_ENTRIES + 2);
    }
    for (size_t i = 0; i < restore->n_sessions; i++) {
        store_key_keyring_backup(&key, ring->slot, ring->user, ring->row.backup, restore->sessions[i]);
        store_prediction_row(p, &key);
    }
}

static void keyring(store_prediction *p, char *user, const Mesh__KeysRequest *request)
{
    store_keyring ring = { .user = user, .row = STORE__KEYRING_ROW__INIT };
    store_key key;
    if (!store_prediction_owns(p, user, &ring.slot)) {
        return;
    }
    store_key_keyring(&key, ring.slot, user);
    if (!store_prediction_await(p, store_prediction_row(p, &key))) {
        return;
    }
    const Store__KeyringRow *row = store_prediction_read(p, &key, &store__keyring_row__descriptor);
    if (row != NULL) {
        ring.row = *row;
    }
    if (request->body_case == MESH__KEYS_REQUEST__BODY_KEYS_QUERY) {
        directory(p, &ring, request->keys_query);
    } else if (request->body_case == MESH__KEYS_REQUEST__BODY_KEYS_SYNC) {
        mailbox(p, &ring, request->keys_sync);
    } else if (request->body_case == MESH__KEYS_REQUEST__BODY_KEYS_RESTORE && ring.row.backup != 0) {
        backup(p, &ring, request->keys_restore);
    }
}

void store_predict_keys_read(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__Keys *keys = msg->keys_read;
    const Mesh__KeysRequest *request = mesh_keys_request_unpack(keys, p->arena);
    if (request == NULL || mesh_keys_request_check(request, p->arena) != NULL) {
        return;
    }
    for (size_t i = 0; i < keys->n_users; i++) {
        keyring(p, keys->users[i], request);
    }
}
