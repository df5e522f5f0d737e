/* Passes on which message a client means by a seq, because a restore from backup reuses seqs. The chat's store compares
 * a message ID (store/apply/identity.h). A client that lacks the ID sends the era of its cursor instead, which the edge
 * compares with the era that the user's store has given the session. */
#ifndef EDGE_TARGET_H
#define EDGE_TARGET_H

#include "edge/session/ctx.h"

/* The error message for FAULT_DETAIL_TARGET. */
extern const char edge_target_mismatch[];

/* Makes the store reject msg unless the entry `seq` of the chat has this ID. Does nothing if seq or id is 0. Borrows
 * `chat`, which includes the tenant. */
void edge_target_add(const edge_ctx *ctx, Mesh__Msg *msg, char *chat, uint64_t seq, uint64_t id);

/* Returns true if the request's cursor_era is set, and is not the session's era. A single HTTP request has none. */
bool edge_target_is_other_era(const edge_ctx *ctx, uint64_t cursor_era);
/* Responds with an error and returns false if edge_target_is_other_era. */
bool edge_target_accept_era(const edge_ctx *ctx, uint64_t cursor_era);

#endif
