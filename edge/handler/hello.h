/* edge/handler/hello.h: who a session belongs to: its first request, and a new token later. */
#ifndef EDGE_HELLO_H
#define EDGE_HELLO_H

#include "edge/session/ctx.h"

/* Of hello; beyond: FAULT_INVALID. */
#define EDGE_HELLO_FEATURES_MAX 32
#define EDGE_HELLO_WORD_MAX 64 /* bytes of a feature and of the client's name */

/* The token of an HTTP request: s, in EDGE_HELLO, becomes its user's and goes to EDGE_ASKING. False: it was answered.
 */
bool edge_hello_ask(const mesh_turn *turn, edge_core *core, edge_session *s);
/* Continues the long-polling session s with the token of its next poll. Returns false if the token is invalid, is of
 * another user, or differs from one that is still being checked. If the token is new, the poll gets no response until
 * the store has accepted it. */
bool edge_hello_renew(const mesh_turn *turn, edge_core *core, edge_session *s, const char *token);

#endif
