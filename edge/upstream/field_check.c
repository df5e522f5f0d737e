/* Validates the size and syntax of request fields, and formats the error messages. */
#include "edge/upstream/field_check.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "edge/common/unicode.h"
#include "mesh/base/id.h"
#include "mesh/msg/content_check.h"
#include "mesh/text/utf8.h"

#define MESSAGE_SIZE 256

__attribute__((format(printf, 2, 3))) static const char *say(const edge_ctx *ctx, const char *format, ...)
{
    char *text = mesh_arena_alloc(ctx->turn->arena, MESSAGE_SIZE);
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, MESSAGE_SIZE, format, args);
    va_end(args);
    return text;
}

const char *edge_field_check_count(const edge_ctx *ctx, const char *field, size_t n, size_t max)
{
    return n > max ? say(ctx, "%s: has %zu items; the limit is %zu", field, n, max) : NULL;
}

const char *edge_field_check_number(const edge_ctx *ctx, const char *field, uint64_t n, uint64_t max)
{
    return n > max ? say(ctx, "%s: is %" PRIu64 "; the limit is %" PRIu64, field, n, max) : NULL;
}

const char *edge_field_check_bytes(const edge_ctx *ctx, const char *field, const char *text, size_t max)
{
    size_t n = strlen(text);
    return n > max ? say(ctx, "%s: is %zu bytes long; the limit is %zu", field, n, max) : NULL;
}

const char *edge_field_check_text(const edge_ctx *ctx, const char *field, const char *text, size_t max)
{
    size_t n;
    if (!mesh_utf8_valid((const uint8_t *)text, strlen(text), &n)) {
        return say(ctx, "%s: must be valid UTF-8", field);
    }
    return n > max ? say(ctx, "%s: is %zu characters long; the limit is %zu", field, n, max) : NULL;
}

const char *edge_field_check_name(const edge_ctx *ctx, const char *field, const char *name, size_t max)
{
    size_t code_points, bytes = strlen(name);
    if (edge_unicode_is_name(name, max)) {
        return NULL;
    }
    if (!mesh_utf8_valid((const uint8_t *)name, bytes, &code_points)) {
        return say(ctx, "%s: must be valid UTF-8", field);
    }
    size_t characters = edge_unicode_characters(name);
    if (characters > max) {
        return say(ctx, "%s: is %zu characters long; the limit is %zu", field, characters, max);
    }
    if (bytes > MESH_NAME_BYTES(max)) {
        return say(ctx, "%s: is %zu bytes long; the limit is %zu bytes", field, bytes, MESH_NAME_BYTES(max));
    }
    return say(ctx, "%s: must have 1 to %zu characters and no control characters", field, max);
}

const char *edge_field_check_id(const edge_ctx *ctx, const char *field, const char *id)
{
    if (mesh_id_valid(id)) {
        return NULL;
    }
    const char *error = edge_field_check_bytes(ctx, field, id, MESH_ID_MAX);
    return error != NULL ? error : say(ctx, "%s: must be a valid ID: " MESH_ID_RULE, field);
}

const char *edge_field_check_user(const edge_ctx *ctx, const char *field, const char *id)
{
    if (mesh_id_user_valid(id)) {
        return NULL;
    }
    const char *error = edge_field_check_bytes(ctx, field, id, MESH_USER_ID_MAX);
    return error != NULL ? error : say(ctx, "%s: must be a valid ID: " MESH_USER_ID_RULE, field);
}

const char *edge_field_check_users(const edge_ctx *ctx, const char *field, char *const *ids, size_t n, size_t max)
{
    const char *error = edge_field_check_count(ctx, field, n, max);
    for (size_t i = 0; i < n && error == NULL; i++) {
        if (!mesh_id_user_valid(ids[i])) {
            error = say(ctx, "%s (item %zu)", edge_field_check_user(ctx, field, ids[i]), i + 1);
        }
    }
    return error;
}

const char *edge_field_check_content_type(const edge_ctx *ctx, const char *field, const char *type)
{
    if (mesh_content_type(type)) {
        return NULL;
    }
    const char *error = edge_field_check_bytes(ctx, field, type, MESH_CONTENT_TYPE_MAX);
    return error != NULL ? error : say(ctx, "%s: must have only printable ASCII characters", field);
}

const char *edge_field_check_attachment(const edge_ctx *ctx, const char *field, const Client__Attachment *file)
{
    const char *error = file->ref[0] == '\0' ? "ref: must not be empty"
                                             : edge_field_check_bytes(ctx, "ref", file->ref, MESH_ATTACHMENT_REF);
    if (error == NULL && file->name[0] != '\0') {
        error = edge_field_check_name(ctx, "name", file->name, MESH_ATTACHMENT_NAME);
    }
    if (error == NULL) {
        error = edge_field_check_content_type(ctx, "content_type", file->content_type);
    }
    return error != NULL ? say(ctx, "%s.%s", field, error) : NULL;
}
