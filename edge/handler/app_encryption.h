/* Keeps users from encrypting their direct chat with an app user (edge/handler/app_user.h) who has no encryption keys.
 * Encryption is permanent, so the backend could never write to that user again. The backend itself is exempt. */
#ifndef EDGE_APP_ENCRYPTION_H
#define EDGE_APP_ENCRYPTION_H

#include "edge/session/ctx.h"

/* Like edge_moderation_submit, for a request that creates or edits a chat. If msg would encrypt such a direct chat, it
 * first waits for the app user's key directory. */
void edge_app_encryption_submit(const edge_ctx *ctx, Mesh__Msg *msg);

#endif
