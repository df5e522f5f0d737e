/* Session authentication: the first token in `hello`, and its replacement by `refresh` or a later long poll. */
#ifndef EDGE_HELLO_H
#define EDGE_HELLO_H

#include "edge/session/ctx.h"

/* Limits of `hello`. Exceeding one causes FAULT_INVALID. */
#define EDGE_HELLO_FEATURES_MAX 32
#define EDGE_HELLO_WORD_MAX 64    /* maximum bytes in a feature name */
#define EDGE_HELLO_CLIENT_MAX 255 /* maximum bytes in the client name; a browser's user agent string fits */

/* Authenticates a single HTTP request by its token, and moves s from EDGE_HELLO to EDGE_SINGLE_REQUEST. On failure,
 * responds with an error and returns false. A suspension does not reject a logout, because the client discards its
 * token anyway, and the token would work again after the suspension. */
bool edge_hello_authenticate_http(const mesh_turn *turn, edge_core *core, edge_session *s, bool is_logout);
/* Authenticates the next poll of the long-polling session s. Returns false if the poll's token is invalid or belongs to
 * another user. Also returns false if the token has changed while the store is still checking the previous one for
 * revocation. A poll with a new token gets no response until the store has accepted that token. */
bool edge_hello_renew(const mesh_turn *turn, edge_core *core, edge_session *s, const char *token);

#endif
