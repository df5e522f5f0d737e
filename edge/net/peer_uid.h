/* edge/net/peer_uid.h: who is at the other end of a connection within this machine. */
#ifndef EDGE_PEER_UID_H
#define EDGE_PEER_UID_H

#include <stdbool.h>

/* Does the program at the other end run on this machine, as the same user as this process? False also if the kernel
 * does not tell. Source: sock_diag(7). */
bool edge_peer_uid_is_self(int fd);

#endif
