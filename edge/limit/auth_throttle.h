/* Throttles expensive authentication work per IP address (edge/limit/rate_ip.h). A client over the limit gets
 * `rate_limited` before any signature or password is checked. The retry delay is jittered over
 * EDGE_AUTH_THROTTLE_JITTER_MS.
 *
 * One of the limits counts rejected tokens. A program that keeps retrying an invalid token could use up that limit, and
 * so lock out all other users at the same address. To prevent this, a token that this edge has accepted before is
 * exempt from that limit. */
#ifndef EDGE_AUTH_THROTTLE_H
#define EDGE_AUTH_THROTTLE_H

#include "edge/session/session.h"

#define EDGE_AUTH_THROTTLE_JITTER_MS 10000
#define EDGE_AUTH_THROTTLE_KNOWN 65536 /* size of the cache of accepted tokens, in entries of 8 bytes */
/* Rate limit cost of a sign-up, in password attempts. It costs more than a login because it creates a permanent
 * account. */
#define EDGE_AUTH_THROTTLE_SIGNUP 5

void edge_auth_throttle_init(edge_core *core);
void edge_auth_throttle_fini(edge_core *core);
/* Applies the rates in core->limits. Usage that was already counted is kept. */
void edge_auth_throttle_set_limits(edge_core *core);

/* Counts a hello. Over the limit, responds with an error and returns false. */
bool edge_auth_throttle_hello(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id);
/* Returns true if the edge may verify this token, which may be NULL. If too many tokens from the client's address were
 * rejected recently, responds with an error and returns false. Authenticated sessions and previously accepted tokens
 * are exempt. */
bool edge_auth_throttle_token(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, const char *token);
/* Like edge_auth_throttle_token, for a request that has no session yet. Sends no response. */
bool edge_auth_throttle_allows(const edge_core *core, uint64_t address, const char *token, mesh_time now);
/* Records whether a token was accepted or rejected. */
void edge_auth_throttle_record(edge_core *core, uint64_t address, const char *token, bool good, mesh_time now);
/* Counts a password attempt. Over the limit, responds with an error and returns false. */
bool edge_auth_throttle_password(const mesh_turn *turn, edge_core *core, edge_session *s, bool signs_up);

#endif
