/* edge/session/auth_gate.h: holds a session's requests until the user's store has checked its token for revocation.
 *
 * The edge validates a token's signature, but only the store knows whether the token was revoked. It checks that as
 * part of an attach. So the gate closes whenever a session presents a token that the store has not seen (in `hello`, in
 * `refresh` or with a long poll) or some of the user's tokens are revoked. It opens when an attach with that token
 * succeeds. The held requests then run in order. If the token was revoked, the session is closed and they never run.
 *
 * Single HTTP requests have no attach; edge/api/revocation_check.h checks their tokens. */
#ifndef EDGE_AUTH_GATE_H
#define EDGE_AUTH_GATE_H

#include "edge/session/session.h"

/* Limits for one session; a further request gets FAULT_BUSY. The bytes also count towards
 * EDGE_REVOCATION_CHECK_HELD_MAX. */
#define EDGE_AUTH_GATE_REQUESTS_MAX 512
#define EDGE_AUTH_GATE_BYTES_MAX (4u * 1024 * 1024)

/* Closes the gate for the token that s has just presented, which expires at token_until (monotonic). The session keeps
 * its earlier expiry until the gate opens. refresh_id is the request to answer then; 0 means none. */
void edge_auth_gate_close(const mesh_turn *turn, edge_core *core, edge_session *s, mesh_ms token_until,
                          uint64_t refresh_id);
/* Copies one encoded request, or rejects it at a limit. The gate must be closed. */
void edge_auth_gate_hold(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, mesh_slice frame);
/* Called at s->gate->deadline: answers the held requests that have an ID with FAULT_UNAVAILABLE. The others (acks and
 * activity) stay held, because a client does not retry them. The gate stays closed. */
void edge_auth_gate_expire(const mesh_turn *turn, edge_core *core, edge_session *s);

/* The store has accepted the token. Returns the held requests; the caller takes them out with edge_auth_gate_next and
 * frees the buffer. */
mesh_buf edge_auth_gate_open(const mesh_turn *turn, edge_core *core, edge_session *s);
/* Takes the first request from *held. Returns false if there is none. */
bool edge_auth_gate_next(mesh_slice *held, uint64_t *id, mesh_slice *frame);
/* Discards the gate and its requests, if s has one. */
void edge_auth_gate_drop(edge_core *core, edge_session *s);

#endif
