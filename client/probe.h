/* End-to-end health probe: sends a message from a user to itself and waits for its delivery. */
#ifndef CLIENT_PROBE_H
#define CLIENT_PROBE_H

#include "client/socket.h"

#define CLIENT_PROBE_USER MESH_PROBE_USER

/* Runs the probe on its own event loop, blocking for at most limit_ms. On failure, writes the reason to `why` and
 * returns MESH_CLOSED (timeout or process shutdown), MESH_DENIED (rejected permanently), MESH_AGAIN (at once, if the
 * token's tenant is suspended) or MESH_IO (sockets could not be set up). Once the edge is reachable, the probe calls
 * the optional give_up callback repeatedly. If give_up returns true, the probe ends with MESH_CLOSED. */
mesh_err client_probe(const client_url *url, const char *token, mesh_ms limit_ms, bool (*give_up)(void), char *why,
                      size_t why_size);

#endif
