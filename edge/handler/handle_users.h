/* What other modules need from the handlers of user profiles. */
#ifndef EDGE_HANDLE_USERS_H
#define EDGE_HANDLE_USERS_H

#include "edge/session/ctx.h"

/* Returns the error message for the client, or NULL if the profile is valid. */
const char *edge_handle_validate_card(const edge_ctx *ctx, const Client__CardSet *card);

/* The same for a stranger and for an unknown ID. */
#define EDGE_HANDLE_STRANGER "A guest can read only the profiles of users in the guest's groups and direct chats."

#endif
