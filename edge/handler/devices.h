/* A user's devices: the requests `devices` and `device.logout`. Neither needs built-in accounts. */
#ifndef EDGE_DEVICES_H
#define EDGE_DEVICES_H

#include "edge/upstream/pending.h"

/* Handles the response to a Revoke with `device`. It sets Done.token_unknown if the device had no recorded login. */
edge_on_response edge_devices_on_revoked;

#endif
