/* Validates single fields of client requests. Each function returns NULL if the value is valid. Otherwise it returns
 * the error message, allocated in turn->arena. For a value that is too large, the message names the field, the
 * actual size and the limit. */
#ifndef EDGE_FIELD_CHECK_H
#define EDGE_FIELD_CHECK_H

#include "edge/session/ctx.h"

const char *edge_field_check_id(const edge_ctx *ctx, const char *field, const char *id); /* any ID but a user's */
const char *edge_field_check_user(const edge_ctx *ctx, const char *field, const char *id);
/* Validates a list of at most max user IDs. */
const char *edge_field_check_users(const edge_ctx *ctx, const char *field, char *const *ids, size_t n, size_t max);
/* Checks that n is at most max. n is the length of a list or the value of a numeric field. */
const char *edge_field_check_count(const edge_ctx *ctx, const char *field, size_t n, size_t max);
const char *edge_field_check_number(const edge_ctx *ctx, const char *field, uint64_t n, uint64_t max);
const char *edge_field_check_bytes(const edge_ctx *ctx, const char *field, const char *text, size_t max);
/* Validates a text of at most max characters (code points). */
const char *edge_field_check_text(const edge_ctx *ctx, const char *field, const char *text, size_t max);
/* Validates a name, status text or reaction: 1 to max grapheme clusters, at most MESH_NAME_BYTES(max) bytes, and no
 * control characters. */
const char *edge_field_check_name(const edge_ctx *ctx, const char *field, const char *name, size_t max);
const char *edge_field_check_content_type(const edge_ctx *ctx, const char *field, const char *type);
const char *edge_field_check_attachment(const edge_ctx *ctx, const char *field, const Client__Attachment *file);

#endif
