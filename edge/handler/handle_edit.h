/* Validation of the optional fields of `send`: replies, mentions and forwarding. */
#ifndef EDGE_HANDLE_EDIT_H
#define EDGE_HANDLE_EDIT_H

#include "edge/session/ctx.h"

/* Validates the reply, mention and forward fields of `send` and copies them to `to`, whose chat is already set. Returns
 * the error message for the client, or NULL if they are valid. */
const char *edge_handle_send_options(const edge_ctx *ctx, const Client__Send *send, Mesh__Send *to);
bool edge_handle_has_more(const Client__Send *send);

#define EDGE_MESSAGE_TS_MIN_MS 100000000000 /* minimum ts_ms (March 1973); a smaller value is probably in seconds */
/* How far ts_ms may be in the future, to allow for clock skew. The edge's check is only a first filter; the store makes
 * the exact check. */
#define EDGE_MESSAGE_TS_SKEW_MS 5000

/* Checks the `ts_ms` field of an import, which may be 0. Returns NULL or the error message. */
const char *edge_handle_check_time(const edge_ctx *ctx, uint64_t ts_ms);

#endif
