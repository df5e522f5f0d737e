/* Validates single fields of client requests. Each function returns NULL if the value is valid. Otherwise it returns
 * the error message, in the turn's arena. For a value that is too large, the message names the field, the actual size
 * and the limit. */
#ifndef EDGE_FIELD_CHECK_H
#define EDGE_FIELD_CHECK_H

#include "edge/session/ctx.h"

const char *edge_field_check_id(const edge_ctx *ctx, const char *field, const char *id); /* any ID but a user's */
const char *edge_field_check_user(const edge_ctx *ctx, const char *field, const char *id);
/* Validates a list of at most max user IDs. */
const char *edge_field_check_users(const edge_ctx *ctx, const char *field, char *const *ids, size_t n, size_t max);
/* Validates the size n of a list, or a number. */
const char *edge_field_check_count(const edge_ctx *ctx, const char *field, size_t n, size_t max);
const char *edge_field_check_number(const edge_ctx *ctx, const char *field, uint64_t n, uint64_t max);
const char *edge_field_check_bytes(const edge_ctx *ctx, const char *field, const char *text, size_t max);
/* Validates a text of at most max characters (code points). */
const char *edge_field_check_text(const edge_ctx *ctx, const char *field, const char *text, size_t max);
/* Like edge_field_check_text, but also rejects an empty text and control characters. */
const char *edge_field_check_name(const edge_ctx *ctx, const char *field, const char *name, size_t max);
const char *edge_field_check_content_type(const edge_ctx *ctx, const char *field, const char *type);
const char *edge_field_check_attachment(const edge_ctx *ctx, const char *field, const Client__Attachment *file);

/* The next two functions hold back the values of mesh/msg/wide_values.h until the cluster level is 6. They respond with
 * an error and return its fault, or return FAULT_NONE. */
uint32_t edge_field_check_level(const edge_ctx *ctx, const Client__Request *request);
uint32_t edge_field_check_user_level(const edge_ctx *ctx, const char *field, const char *id, uint32_t fault);

#endif
