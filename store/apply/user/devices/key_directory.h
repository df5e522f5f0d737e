/* A user's key directory: the identity, the sealed secrets and the devices. Every change gives the directory a new
 * version, wakes the user's devices and changes the epoch of the user's encrypted chats. */
#ifndef STORE_KEY_DIRECTORY_H
#define STORE_KEY_DIRECTORY_H

#include "store/apply/encryption/keyring.h"

/* Fills in the identity and the devices. `own` adds the fields that only the user may see. */
void store_key_directory_read(const store_keyring *ring, bool own, Mesh__KeyDirectory *directory);
/* Returns true if the request would remove the dehydrated device with messages that the client has not read. Without
 * a dehydrated device, returns true if `drained_device` has such messages. */
bool store_key_directory_loses_keys(const store_keyring *ring, const Mesh__KeysSet *set);
/* Applies a `keys.set` from the Hello.device `login`, which may be empty, and saves the keyring. */
void store_key_directory_set(store_keyring *ring, store_user *user, const Mesh__KeysSet *set, char *login);
/* Removes the device that was added under `login`. If that is empty, removes all but the dehydrated device. */
void store_key_directory_revoke(store_fsm *fsm, store_user *user, const char *login);
/* Evicts all but the dehydrated device, so that each may register again (store/apply/encryption/evicted.h). */
void store_key_directory_evict_all(store_fsm *fsm, store_user *user);
/* Deletes the keyring row and the identity. store_keyring_erase_step deletes the other rows. */
void store_key_directory_erase(store_fsm *fsm, store_user *user);

#endif
