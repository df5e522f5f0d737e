/* edge/guard.h: what the edge asks before it does something costly for a stranger: has this been done too often for the
 * stranger's address (edge/address_rate.h)? If so, the answer is `rate_limited`, with a time to come back that is
 * spread over EDGE_GUARD_AGAIN_MS, and no signature is checked and no password compared.
 *
 * Behind one address may be many people, and one program among them that tries a bad token for ever. So a token that
 * was good here before is looked at all the same. */
#ifndef EDGE_GUARD_H
#define EDGE_GUARD_H

#include "edge/session.h"

#define EDGE_GUARD_AGAIN_MS 10000
#define EDGE_GUARD_KNOWN 65536 /* good tokens that are remembered, 8 bytes each; a further one replaces another */
#define EDGE_GUARD_SIGNUP 5    /* a new account costs as much as so many logins: it stays */

void edge_guard_init(edge_core *core);
void edge_guard_fini(edge_core *core);
void edge_guard_set_limits(edge_core *core); /* those of core->limits; what addresses have done still counts */

/* One more hello of s. False: it was answered. */
bool edge_guard_hello(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id);
/* May the token of s, whose user is not known yet, be looked at? token NULL: there is none. False: it was answered. */
bool edge_guard_token(const mesh_turn *turn, edge_core *core, edge_session *s, uint64_t id, const char *token);
/* The same for a request that has no session yet, and is not answered. */
bool edge_guard_knows(const edge_core *core, uint64_t address, const char *token, mesh_time now);
/* It was good, or it was refused. */
void edge_guard_judged(edge_core *core, uint64_t address, const char *token, bool good, mesh_time now);
/* One more password. False: it was answered. */
bool edge_guard_password(const mesh_turn *turn, edge_core *core, edge_session *s, bool signs_up);

#endif
