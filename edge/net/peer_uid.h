/* Identifies the OS user at the other end of a local TCP connection. */
#ifndef EDGE_PEER_UID_H
#define EDGE_PEER_UID_H

#include <stdbool.h>

/* Returns true if the peer is a local process that runs as the same user as this process. Returns false if the kernel
 * lookup fails. See sock_diag(7). */
bool edge_peer_uid_is_self(int fd);

#endif
