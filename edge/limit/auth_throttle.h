/* edge/limit/auth_throttle.h: what the edge asks before it does something costly for a stranger: has this been done too
 * often for the stranger's address (edge/limit/rate_ip.h)? If so, the answer is `rate_limited`, with a time to come
 * back that is spread over EDGE_AUTH_THROTTLE_AGAIN_MS, and no signature is checked and no password compared.
 *
 * Behind one address may be many people, and one program among them that tries a bad token for ever. So a token that
 * was good here before is looked at all the same. */
#ifndef EDGE_AUTH_THROTTLE_H
#define EDGE_AUTH_THROTTLE_H

#include "edge/session/session.h"

#define EDGE_AUTH_THROTTLE_AGAIN_MS 10000
#define EDGE_AUTH_THROTTLE_KNOWN                                                                                       \
    65536                           /* good tokens that are remembered, 8 bytes each; a further one replaces another */
#define EDGE_AUTH_THROTTLE_SIGNUP 5 /* a new account costs as much as so many logins: it stays */

void edge_auth_throttle_init(edge_core *core);
void edge_auth_throttle_fini(edge_core *core);
void edge_auth_throttle_set_limits(edge_core *core); /* those of core->limits; what addresses have done still counts */

/* One more hello of s. False: it was answered. */
bool edge_auth_throttle_hello(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id);
/* May the token of s, whose user is not known yet, be looked at? token NULL: there is none. False: it was answered. */
bool edge_auth_throttle_token(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, const char *token);
/* The same for a request that has no session yet, and is not answered. */
bool edge_auth_throttle_knows(const edge_core *core, uint64_t address, const char *token, mesh_time now);
/* It was good, or it was refused. */
void edge_auth_throttle_judged(edge_core *core, uint64_t address, const char *token, bool good, mesh_time now);
/* One more password. False: it was answered. */
bool edge_auth_throttle_password(const mesh_turn *turn, edge_core *core, edge_session *s, bool signs_up);

#endif
