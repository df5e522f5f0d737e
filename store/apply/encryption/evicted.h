/* Remembers the devices that had to make room for another, and from level 17 those whose user's tokens were all
 * revoked. Unlike a removed device, an evicted one keeps its secrets and registers again. A device that this list has
 * forgotten counts as removed. */
#ifndef STORE_EVICTED_H
#define STORE_EVICTED_H

#include "store/apply/encryption/keyring.h"

#define STORE_EVICTED_MAX 1000 /* Danger: this limit affects how log entries are applied. */

/* Does nothing below STORE_GROUP_LEVEL_V1_1, or for a device without a login. */
void store_evicted_add(const store_keyring *ring, const Store__KeyringDevice *device);
bool store_evicted_has(const store_keyring *ring, const char *login);
/* Forgets the device with this login or this ID. Either may be empty. The ID "evicted" stands for all. */
void store_evicted_remove(const store_keyring *ring, const char *login, const char *id);
void store_evicted_clear(const store_keyring *ring);

#endif
