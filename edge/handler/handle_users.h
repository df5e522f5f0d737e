/* edge/handler/handle_users.h: requests about other people: whom the user blocks, what they answer to
 * strangers, and reports to the operator. */
#ifndef EDGE_HANDLE_USERS_H
#define EDGE_HANDLE_USERS_H

#include "edge/session/ctx.h"

/* What is wrong with it, for the client; NULL: nothing. */
const char *edge_handle_wrong_card(const edge_core *core, const Client__CardSet *card);

#endif
