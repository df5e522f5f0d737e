/* Validation of user profiles, shared by `card.set` and `user.set`. */
#ifndef EDGE_HANDLE_USERS_H
#define EDGE_HANDLE_USERS_H

#include "edge/session/ctx.h"

/* Returns the error message for the client, or NULL if the profile is valid. */
const char *edge_handle_validate_card(const edge_ctx *ctx, const Client__CardSet *card);

#endif
