/* Login identity of `parley chat`: the token and the device ID. */
#ifndef COMMAND_IDENTITY_H
#define COMMAND_IDENTITY_H

#include "mesh/base/id.h"

/* Number of distinct device IDs for clients of one user that run at the same time. Any further clients share the last
 * ID. */
#define TALK_DEVICES 16

typedef struct talk_device {
    char id[MESH_ID_MAX + 1];
    int lock; /* lock file descriptor, held until the process exits; -1 if none */
} talk_device;

/* Returns a copy of the token argument, or the token in the file if the argument is @FILE. The caller frees it. A
 * literal token is overwritten in argv, because `ps` shows command lines to all users on the host. Returns NULL after
 * printing an error. */
char *talk_identity_token(const char *given);

/* Picks a default device ID. The server allows one session per device, so a second client of the same user needs a
 * different ID. Otherwise it would disconnect the first client.
 *
 * `who` is the user's ID or token. The device ID is `base`. If another process of the same OS user already uses that
 * ID, a number is appended. */
void talk_identity_device(talk_device *device, const char *who, const char *base);

/* Opens the device's lock file without locking it. Returns a descriptor that the caller closes, or -1. A client
 * without a state file saves the attempt number of its last `hello` frame in this file. The number then keeps
 * increasing even if the clock is set back. */
int talk_identity_open(const char *who, const char *device);

#endif
