/* Holds a session's requests until the user's store has checked the session's token for revocation.
 *
 * The edge validates a token's signature, but only the store knows whether the token was revoked. The store checks
 * this whenever the session subscribes to its inbox (an attach). While the check is pending, the session's gate is
 * closed, which means that its requests are held.
 *
 * The gate closes when a session presents a token that the store has not seen: in `hello`, in `refresh` or with a
 * long poll. It also closes when some of the user's tokens are revoked. The gate opens when an attach with the
 * current token succeeds, and the held requests then run in order. If the token was revoked, the session is closed
 * and they never run.
 *
 * Single HTTP requests do not attach; edge/api/revocation_check.h checks their tokens. */
#ifndef EDGE_AUTH_GATE_H
#define EDGE_AUTH_GATE_H

#include "edge/session/session.h"

/* Limits on the requests of one session that wait for its token check. Further requests get FAULT_BUSY. The waiting
 * requests also count towards the edge-wide limit EDGE_REVOCATION_CHECK_HELD_MAX. */
#define EDGE_AUTH_GATE_REQUESTS_MAX 512
#define EDGE_AUTH_GATE_BYTES_MAX (4u * 1024 * 1024)

/* Starts holding the requests of s until the store accepts the token that s has just presented. token_until is that
 * token's expiry in monotonic time. It becomes the session's expiry only when the store accepts the token. If the token
 * came in a `refresh` request, refresh_id is that request's ID, and the response is sent on acceptance. Otherwise
 * refresh_id is 0. */
void edge_auth_gate_close(const mesh_turn *turn, edge_core *core, edge_session *s, mesh_ms token_until,
                          uint64_t refresh_id);
/* Holds a copy of one encoded request, or rejects the request if a limit is reached. A token check must be in
 * progress for s. */
void edge_auth_gate_hold(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, mesh_slice frame);
/* Called when the token check times out, at s->gate->deadline. Held requests with an ID fail with FAULT_UNAVAILABLE.
 * Requests without an ID (acks and activity reports) stay held, because clients do not retry them. New requests
 * continue to be held. */
void edge_auth_gate_expire(const mesh_turn *turn, edge_core *core, edge_session *s);

/* Stops holding requests, because the store has accepted the token. Returns a buffer with the held requests. The
 * caller reads them with edge_auth_gate_next and frees the buffer. */
mesh_buf edge_auth_gate_open(const mesh_turn *turn, edge_core *core, edge_session *s);
/* Removes the first request from *held. Returns false if there is none. */
bool edge_auth_gate_next(mesh_slice *held, uint64_t *id, mesh_slice *frame);
/* Discards the state of the pending token check of s, if any, along with the held requests. */
void edge_auth_gate_drop(edge_core *core, edge_session *s);
/* Returns true if a request of `size` bytes fits into EDGE_REVOCATION_CHECK_HELD_MAX (mesh/fairness/tenant_usage.h). */
bool edge_auth_gate_has_room(const edge_core *core, const edge_session *s, size_t size);

#endif
